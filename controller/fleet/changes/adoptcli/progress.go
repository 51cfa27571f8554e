package adoptcli

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/ringview"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The phases of an adoption. A rotation does phaseReplace, and shows its own progress.
const (
	phaseMode    = "mode"
	phaseTrust   = "trust"
	phaseSign    = "sign"
	phaseReplace = "replace"
	phaseInstall = "install"
	phaseProve   = "prove"
	phaseManaged = "managed"
)

// progress is where an adoption stands.
type progress struct {
	Cluster string   `json:"cluster"`
	Phase   string   `json:"phase"`
	Waits   []reason `json:"waits,omitempty"`
	// Failed is set when waiting cannot help.
	Failed *reason `json:"failed,omitempty"`
	// Rotation is the take-over that can still be rolled back.
	Rotation string `json:"rotation,omitempty"`
}

// over reports whether there is nothing more to wait for.
func (p progress) over() bool {
	return p.Failed != nil || p.Phase == phaseReplace || p.Phase == phaseManaged
}

func lacksTrust(n api.Node) bool {
	return hasStore(n, func(s api.Store) bool {
		return isForeign(s) && (s.Installed == 0 || s.Installed < s.Generation || s.Unproved || n.Claim != nil)
	})
}

func lacksProof(n api.Node) bool {
	return hasStore(n, func(s api.Store) bool { return s.State != "proven" })
}

func restarts(r ring) []reason {
	return findings(r, func(f api.Concern) bool { return f.Code == restartFinding })
}

func progressOf(r ring) progress {
	p := progress{Cluster: r.Cluster.Name}
	// waitFor enters the phase if a node is behind in it.
	waitFor := func(phase string, behind func(api.Node) bool, why func(api.Node) reason) bool {
		for _, n := range r.Nodes {
			if !behind(n) {
				continue
			}
			x := why(n)
			x.Node = resource.Last(n.Name)
			p.Phase, p.Waits = phase, append(p.Waits, x)
		}
		p.Waits = group(p.Waits)
		return p.Phase != ""
	}
	switch {
	case waitFor(phaseMode, func(n api.Node) bool { return n.Agent.Mode != "manage" }, whyMode):
	case r.takeover() && waitFor(phaseTrust, lacksTrust, whyNode):
	case r.takeover() && len(restarts(r)) > 0:
		p.Phase, p.Waits = phaseTrust, group(restarts(r))
	case r.takeover() && len(unsigned(r)) > 0:
		p.Phase, p.Waits = phaseSign, group(unsigned(r))
	case r.takeover():
		p.Phase = phaseReplace
	case waitFor(phaseInstall, func(n api.Node) bool { return hasStore(n, isAbsent) }, whyNode):
	case waitFor(phaseProve, lacksProof, whyProof):
	default:
		p.Phase = phaseManaged
	}
	p.Failed = failure(r)
	return p
}

// failure finds a node that will not move without a repair.
func failure(r ring) *reason {
	for _, n := range r.Nodes {
		broken := hasStore(n, func(s api.Store) bool { return s.State == "failed" || s.State == "contested" })
		if broken || n.Obstacle != nil && slices.Contains([]string{"gave-up", "store-blocked"}, n.Obstacle.Code) {
			x := whyNode(n)
			x.Node = resource.Last(n.Name)
			return &x
		}
	}
	return nil
}

func whyMode(n api.Node) reason {
	return reason{Code: "mode", Message: "the agent is in mode " + n.Agent.Mode + "; run `" + raiseMode + "` there now",
		Remedy: "as root, or as the user who ran `csm-agent join`"}
}

func whyProof(n api.Node) reason {
	if n.Instance.Running || !n.Agent.Connected {
		return whyNode(n)
	}
	return reason{Code: "not-running", Message: "the stores are written; start Cassandra there now"}
}

func whyNode(n api.Node) reason {
	switch o := n.Obstacle; {
	case o != nil && o.Code != "not-taken-over": // adopt itself ends that one
		return reason{Code: o.Code, Message: o.Message, Remedy: o.Remedy}
	case n.Claim != nil:
		return reason{Code: "moving", Message: "the agent is changing the stores"}
	}
	return reason{Code: "node", Message: n.Why, Remedy: "`csm why " + cli.Short(n.Name) + "` has details"}
}

// picture draws the phases before the rotation, or all phases of a ring without stores.
func (p progress) picture(r ring, again string) ringview.View {
	v := ringview.View{Title: "adopt " + cli.Short(p.Cluster), State: "running", More: "csm node list -c " + cli.Short(p.Cluster)}
	phases := []string{phaseMode, phaseInstall, phaseProve, phaseManaged}
	if r.takeover() {
		phases = []string{phaseMode, phaseTrust, phaseReplace, phaseManaged}
	}
	if r.takeover() && r.CQLCA != "" {
		phases = slices.Insert(phases, slices.Index(phases, phaseReplace), phaseSign)
	}
	for i, name := range phases {
		at := ringview.Later
		if now := slices.Index(phases, p.Phase); i == now {
			at = ringview.Now
		} else if i < now {
			at = ringview.Over
		}
		v.Steps = append(v.Steps, ringview.Step{Name: name, At: at})
	}
	for _, n := range r.Nodes {
		x := ringview.Node{Name: resource.Last(n.Name), Datacenter: n.Instance.Datacenter, Rack: n.Instance.Rack, Phase: "pending"}
		switch {
		case n.Claim != nil:
			x.Phase, x.Since = "moving", n.Claim.OpenTime
		case r.takeover() && !lacksTrust(n), !lacksProof(n):
			x.Phase = "proved"
		}
		v.Nodes = append(v.Nodes, x)
	}
	for _, x := range p.Waits {
		v.Waits = append(v.Waits, ringview.Wait{Code: x.Code, Text: x.sentence(), Remedy: x.Remedy})
	}
	switch {
	case p.Failed != nil:
		v.State = "halted"
	case p.Phase == phaseManaged:
		v.State = "done"
	case !p.over():
		v.Leave = "Ctrl-C is safe; `" + again + "` continues"
	}
	return v
}
