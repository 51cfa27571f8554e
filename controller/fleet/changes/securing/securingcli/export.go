package securingcli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/pods/manifest"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/podconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// format names the variable that holds the settings, and how its tool looks up the store password.
type format struct {
	variable, password string
	// literal keeps the tool from evaluating a quoted string. Paths come from the nodes, and a template can run programs.
	literal func(quoted string) string
}

var formats = map[string]format{
	"ansible": {"csm_cassandra_yaml", `"{{ csm_store_password }}"`, func(s string) string { return "!unsafe " + s }},
	"puppet":  {"csm::cassandra_yaml", `"%{lookup('csm::store_password')}"`, strings.NewReplacer("%", "%{literal('%')}").Replace},
}

// value returns the new value of a key as the tool reads it.
func (f format) value(c api.KeyChange) string {
	switch {
	case c.Password:
		return f.password
	case strings.HasPrefix(c.To, `"`):
		return f.literal(c.To)
	}
	return c.To
}

// destination holds the flags that say where and how settings are exported.
type destination struct {
	dir, format, manifestFile string
	// manifest is nil without manifestFile.
	manifest *manifest.Manifest
}

func (d *destination) addFlags(c *cobra.Command, what string) {
	c.Flags().StringVar(&d.dir, "out-dir", "", "write the settings of "+what+" into this folder, for configuration management")
	c.Flags().StringVar(&d.format, "format", "ansible", "format of those files: ansible (host variables) or puppet (Hiera data)")
	c.Flags().StringVar(&d.manifestFile, "manifest", "", "write patches for the CassandraDatacenter or K8ssandraCluster in this file instead")
}

// load checks the flags, and reads the manifest.
func (d *destination) load(s *cli.Session) error {
	if _, known := formats[d.format]; !known {
		return fault.New(fault.Invalid, "bad-format", "--format %.40q is not known", d.format).Do("use ansible or puppet")
	}
	return d.readManifest(s)
}

// writePasses exports a plan if a folder was named.
func (d *destination) writePasses(s *cli.Session, p api.MigrationPlan) error {
	if d.dir == "" {
		return nil
	}
	if d.manifest != nil {
		return d.writePatches(s, p)
	}

	p.Passes = slices.DeleteFunc(slices.Clone(p.Passes), func(pass api.PlannedPass) bool { return pass.Number == 0 })
	if err := export(p, d.dir, formats[d.format]); err != nil {
		return err
	}
	if p.Secure == nil || len(p.Passes) > 0 {
		s.Say("wrote %d passes into %s; apply NODE.yaml only when the pass with that title asks you to edit the node", len(p.Passes), d.dir)
		for _, pass := range p.Passes {
			s.Say("  pass-%d: %s", pass.Number, pass.Title)
		}
		return nil
	}

	_, err := d.writeSecured(s, p.Cluster)
	return err
}

// writeSecured writes the settings of a secured cluster.
func (d *destination) writeSecured(s *cli.Session, cluster string) (json.RawMessage, error) {
	settings, raw, err := cli.Get(s, op.GetSecuredSettings(cluster))
	if err != nil {
		return nil, err
	}

	if err := d.writeNodes(s, cluster, settings); err != nil {
		return nil, err
	}

	d.warnOfManifest(s)
	d.sayNextStep(s, resource.Last(cluster), settings)
	return raw, nil
}

// sayNextStep gives the command for a patch only if the ring survives it.
func (d *destination) sayNextStep(s *cli.Session, cluster string, settings api.SecuredSettings) {
	passes := "csm cluster secure " + cluster + " --out-dir DIR"
	if d.manifest != nil {
		passes += " --manifest " + shell.Join(d.manifestFile)
	}

	switch {
	case !settings.InForce:
		s.Say("warning: %s is not secured yet, and a node that starts with these settings is cut off. "+
			"`%s` writes the passes that lead there.", cluster, passes)
	case settings.NeedsPasses:
		s.Say("warning: no node of %s is known to have these internode settings, so the first that starts with them can be cut off. "+
			"`%s` writes the passes that lead back.", cluster, passes)
	case d.manifest != nil:
		s.Say("to apply the patch: %s", shell.Join(d.manifest.PatchCommand(filepath.Join(d.dir, podconfig.SecuredPatch))...))
	}
}

// writeNodes writes DIR/NODE.yaml, or one patch for all pods of the manifest.
func (d *destination) writeNodes(s *cli.Session, cluster string, settings api.SecuredSettings) error {
	if d.manifest != nil {
		w, err := d.patchWriter(s, cluster)
		if err != nil {
			return err
		}
		return w.writeSecured(settings)
	}

	for _, n := range settings.Nodes {
		if err := formats[d.format].write(d.dir, n.Node, n.Keys); err != nil {
			return err
		}
	}
	s.Say("wrote the secured settings into %s, one file for each node (%d)", d.dir, len(settings.Nodes))
	return nil
}

// Export is the verb export of the noun protection.
func Export(a *cli.App) *cobra.Command {
	var d destination
	c := &cobra.Command{Use: "export", Short: "Write the secured settings of each node for Ansible, Puppet or Kubernetes",
		Long:    "The files hold all keys that securing sets, and no password from a node. The command works before, during and after securing.",
		Example: "  csm protection export prod-eu --out-dir host_vars\n  csm protection export prod-eu --out-dir nodes --format puppet"}
	d.addFlags(c, "each node")

	return a.OnCluster(c, func(s *cli.Session, cluster string) error {
		if err := d.load(s); err != nil {
			return err
		}

		switch {
		case d.dir == "" && s.Machine():
			return cli.PrintGet(s, op.GetSecuredSettings(cluster), func(*cli.Session, api.SecuredSettings) term.View { return term.View{} })
		case d.dir == "":
			return fault.New(fault.Invalid, "usage", "name a folder with --out-dir").Do("or print the settings with -o json")
		}

		raw, err := d.writeSecured(s, cluster)
		if err != nil || !s.Machine() {
			return err
		}
		return s.PrintRaw(raw, term.View{})
	})
}

// export writes dir/pass-N/NODE.yaml. Each file includes the earlier passes, because a tool merges it into the original
// settings and not into the node's present file.
func export(p api.MigrationPlan, dir string, f format) error {
	changes := map[string][]api.KeyChange{}
	for _, pass := range p.Passes {
		for _, n := range pass.Nodes {
			changes[n.Node] = append(changes[n.Node], n.Changes...)
		}

		for node, all := range changes {
			if err := f.write(filepath.Join(dir, fmt.Sprintf("pass-%d", pass.Number)), node, all); err != nil {
				return err
			}
		}
	}
	return nil
}

// header begins each exported file.
const header = "# Written by csm"

func (f format) write(dir, node string, changes []api.KeyChange) error {
	content := ""
	if len(changes) > 0 {
		content = f.render(changes)
	}
	return writeOwnFile(filepath.Join(dir, filepath.Base(resource.Last(node))+".yaml"), content, 0o644)
}

// writeOwnFile never replaces a file that the operator wrote, such as a host's other variables. It writes no empty file.
func writeOwnFile(file, content string, mode os.FileMode) error {
	err := os.MkdirAll(filepath.Dir(file), 0o755)
	if present, _ := readSmall(file); len(present) > 0 && !bytes.HasPrefix(present, []byte(header)) { // a missing file is empty
		err = fmt.Errorf("%s exists, and csm did not write it", file)
	}

	if err == nil && content != "" {
		err = os.WriteFile(file, []byte(content), mode)
	}
	if err != nil {
		return fault.New(fault.Invalid, "cannot-write", "cannot write the settings: %v", err).Do("name another folder with --out-dir")
	}
	return nil
}

func (f format) render(changes []api.KeyChange) string {
	sections := map[string]map[string]string{}
	var envLines string
	for _, c := range changes {
		if c.Section == nodeconfig.EnvFile {
			envLines += "  - " + f.literal(strconv.Quote(nodeconfig.EnvLine(nodeconfig.KeyChange{Key: c.Key, To: c.To}))) + "\n"
			continue
		}
		if sections[c.Section] == nil {
			sections[c.Section] = map[string]string{}
		}
		sections[c.Section][c.Key] = f.value(c)
	}
	var b strings.Builder
	fmt.Fprintf(&b, header+". Merge it recursively into the settings of cassandra.yaml.\n%s:\n", f.variable)
	for _, section := range slices.Sorted(maps.Keys(sections)) {
		indent := "  "
		if section != "" {
			fmt.Fprintf(&b, "  %s:\n", section)
			indent += "  "
		}
		for _, key := range slices.Sorted(maps.Keys(sections[section])) {
			fmt.Fprintf(&b, "%s%s: %s\n", indent, key, sections[section][key])
		}
	}
	if envLines != "" {
		fmt.Fprintf(&b, "# Append these lines to cassandra-env.sh.\n%senv:\n%s", strings.TrimSuffix(f.variable, "yaml"), envLines)
	}
	return b.String()
}
