package securingcli

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/pods/manifest"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/podconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The files beside the patches of the passes.
const (
	finalManifest    = "manifest.yaml"
	managementPatch  = "management-api.yaml"
	managementUndo   = "undo-management-api.yaml"
	managementScript = "management-api.sh"
)

// patchWriter writes the patches for the resource of one manifest.
type patchWriter struct {
	*cli.Session
	manifest *manifest.Manifest
	dir      string
	// pods are the nodes of the resource's data centres.
	pods []string
}

func (d *destination) readManifest(s *cli.Session) error {
	if d.manifestFile == "" {
		return nil
	}
	if d.dir == "" || s.Cmd.Flags().Changed("format") {
		return fault.New(fault.Invalid, "usage", "--manifest needs --out-dir, and takes no --format").Do("add --out-dir patches")
	}

	data, err := s.ReadText(d.manifestFile)
	if err != nil {
		return err
	}
	if d.manifest, err = manifest.Read(data); err != nil {
		return err
	}

	if !d.manifest.HasAgent() {
		return fault.New(fault.Invalid, "bad-manifest", "the pods of %s have no agent that can read Cassandra's log", d.manifestFile).
			Do("apply what `csm cluster add-agent` prints, and name that manifest")
	}
	return nil
}

// warnOfManifest names what the patches would cut off, and what would disturb them.
func (d *destination) warnOfManifest(s *cli.Session) {
	if d.manifest == nil {
		return
	}
	for _, warning := range append(d.manifest.ClientWarnings(), d.manifest.RestartWarnings()...) {
		s.Say("warning: %s", warning)
	}
}

func (d *destination) patchWriter(s *cli.Session, cluster string) (patchWriter, error) {
	w := patchWriter{Session: s, manifest: d.manifest, dir: d.dir}
	nodes, _, _, err := cli.List(s, op.ListNodes(cluster), 0)
	if err != nil {
		return w, err
	}

	for _, n := range nodes {
		if n.State != "revoked" && d.manifest.Covers(n.Instance.Datacenter) {
			w.pods = append(w.pods, n.Name)
		}
	}
	if len(w.pods) == 0 {
		return w, fault.New(fault.Invalid, "bad-manifest", "no node of %s is in a data centre of %s", resource.Last(cluster), d.manifestFile).
			Do("wait until its pods have joined; `csm node list -c %s` shows them", resource.Last(cluster))
	}
	return w, nil
}

// writePatches writes nothing for a plan that cannot start, because its passes may lack pods.
func (d *destination) writePatches(s *cli.Session, p api.MigrationPlan) error {
	if slices.ContainsFunc(p.Blockers, func(r api.Reason) bool { return r.Code != "migration-runs" }) {
		return nil
	}
	w, err := d.patchWriter(s, p.Cluster)
	if err != nil {
		return err
	}

	passes := slices.DeleteFunc(slices.Clone(p.Passes), func(pass api.PlannedPass) bool { return pass.Number == 0 })
	if restores := len(passes) < len(p.Passes); restores {
		settings, _, err := cli.Get(s, op.GetSecuredSettings(p.Cluster))
		if err != nil {
			return err
		}
		if err := w.writeSecured(settings); err != nil {
			return err
		}
	}

	if len(passes) > 0 {
		if err := w.writePasses(passes); err != nil {
			return err
		}
	}
	if p.Secure == nil {
		return nil
	}
	return w.writeManagementAPI()
}

// writePasses gives each patch all keys that any pass changes. So a patch leads to its level from any other.
func (w patchWriter) writePasses(passes []api.PlannedPass) error {
	steps := make([]api.PlannedNode, len(passes))
	for i, pass := range passes {
		step, err := w.commonStep(pass)
		if err != nil {
			return err
		}
		steps[i] = step
	}

	for i, pass := range passes {
		if err := w.writeSettings(podconfig.PatchFile(pass.Number, false), changesAfter(steps, i+1)); err != nil {
			return err
		}
		if err := w.writeSettings(podconfig.PatchFile(pass.Number, true), changesAfter(steps, i)); err != nil {
			return err
		}
	}
	if err := w.writeManifest(changesAfter(steps, len(steps))); err != nil {
		return err
	}

	w.Say("wrote the patches into %s; apply each only when CSM asks for it", w.dir)
	for _, pass := range passes {
		w.Say("  %s: %s", podconfig.PatchFile(pass.Number, false), pass.Title)
	}
	w.Say("after the last one, keep %s as your manifest", filepath.Join(w.dir, finalManifest))
	return nil
}

// changesAfter returns the changes that lead from any level to the one after the first count steps.
func changesAfter(steps []api.PlannedNode, count int) (changes []api.KeyChange) {
	for _, step := range slices.Backward(steps[count:]) {
		changes = append(changes, step.Undo...)
	}
	for _, step := range steps[:count] {
		changes = append(changes, step.Changes...)
	}
	return changes
}

// commonStep returns what a pass does to each pod of the resource. It is empty if they take no part.
func (w patchWriter) commonStep(pass api.PlannedPass) (api.PlannedNode, error) {
	steps := map[string]api.PlannedNode{}
	for _, n := range pass.Nodes {
		steps[n.Node] = n
	}

	first := steps[w.pods[0]]
	for _, pod := range w.pods {
		step, takesPart := steps[pod]
		if takesPart && !step.Pod {
			return first, fault.New(fault.Refused, "migration-blocked", "%s does not take its settings from a manifest", resource.Last(pod)).
				Do("upgrade its agent")
		}
		if !slices.Equal(step.Changes, first.Changes) {
			return first, errPodsDiffer(w.pods[0], pod)
		}
	}
	return first, nil
}

func errPodsDiffer(a, b string) error {
	return fault.New(fault.Refused, "migration-blocked", "%s and %s need different changes, but share one resource", resource.Last(a), resource.Last(b)).
		Do("wait until all pods have restarted; if only one data centre is small, add --skip local-logins")
}

func (w patchWriter) writeSecured(settings api.SecuredSettings) error {
	var changes []api.KeyChange
	for _, n := range settings.Nodes {
		if slices.Contains(w.pods, n.Node) {
			changes = append(changes, n.Keys...)
		}
	}

	if err := w.writeSettings(podconfig.SecuredPatch, changes); err != nil {
		return err
	}
	if err := w.writeManifest(changes); err != nil {
		return err
	}

	w.Say("wrote the secured settings into %s, as the patch %s and within %s", w.dir, podconfig.SecuredPatch, finalManifest)
	return nil
}

// writeManagementAPI keeps that patch out of the passes. cass-operator would dial all pods with TLS at once, and then update none.
func (w patchWriter) writeManagementAPI() error {
	if w.manifest.GuardsManagementAPI() {
		return nil
	}

	patch, err := w.manifest.ManagementAPI()
	if err != nil {
		w.Say("warning: the management API stays open, and no patch can close it: %v", err)
		return nil
	}
	if err := w.write(managementPatch, patch); err != nil {
		return err
	}
	if err := w.write(managementUndo, w.manifest.OpenManagementAPI()); err != nil {
		return err
	}

	script := filepath.Join(w.dir, managementScript)
	if err := writeOwnFile(script, header+".\n"+w.manifest.ManagementScript(shell.Join), 0o600); err != nil {
		return err
	}

	w.Say("warning: the management API stays open. Afterwards `%s` closes it, but stops the data centre for that "+
		"(docs/guides/kubernetes.md#close-the-management-api)", shell.Join("sh", script))
	return nil
}

func (w patchWriter) settings(changes []api.KeyChange) (manifest.Patch, error) {
	converted := make([]nodeconfig.KeyChange, len(changes))
	for i, c := range changes {
		converted[i] = keyChange(c)
	}
	return w.manifest.Settings(converted)
}

func (w patchWriter) writeSettings(name string, changes []api.KeyChange) error {
	patch, err := w.settings(changes)
	if err != nil {
		return err
	}
	return w.write(name, patch)
}

func (w patchWriter) writeManifest(changes []api.KeyChange) error {
	patch, err := w.settings(changes)
	if err != nil {
		return err
	}
	return w.write(finalManifest, w.manifest.With(patch))
}

// write makes the file private, because a manifest can hold passwords.
func (w patchWriter) write(name string, content interface{ YAML() ([]byte, error) }) error {
	data, err := content.YAML()
	if err != nil {
		return fmt.Errorf("encode %s: %w", name, err)
	}
	return writeOwnFile(filepath.Join(w.dir, name), header+".\n"+string(data), 0o600)
}

// advise puts the command into the wait for a patch. It goes into the message, because a log shows no remedies.
func (d *destination) advise(m api.Migration) api.Migration {
	running := slices.IndexFunc(m.Passes, func(p api.MigrationPass) bool { return p.State == "running" })
	waiting := slices.IndexFunc(m.Awaits, func(r api.Reason) bool { return r.Code == "apply-patch" })
	if d.manifest == nil || running < 0 || waiting < 0 {
		return m
	}

	file := filepath.Join(d.dir, podconfig.PatchFile(m.Passes[running].Number, m.Back))
	command := shell.Join(d.manifest.PatchCommand(file)...)

	// The operator never finishes a patch that has broken a pod, and pass 0 and the way back must mend that.
	if wait := d.manifest.WaitCommand(); wait != nil && !m.Back && m.Passes[running].Number > 0 {
		command = shell.Join(wait...) + " && " + command
	}

	m.Awaits = slices.Clone(m.Awaits)
	m.Awaits[waiting].Message = "the pods are ready; run `" + command + "`"
	m.Awaits[waiting].Remedy = "run it in another terminal, and likewise for each other data centre"
	return m
}
