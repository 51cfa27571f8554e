package cli

import (
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/agent/setup"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/paths"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// How long join waits for the agent's first target, and for the settings and stores of a new node.
const (
	informedWithin = 30 * time.Second
	preparedWithin = 3 * time.Minute
)

// awaitsFirstStart reports whether the next step depends on the protections of the cluster, which only the running agent learns.
func awaitsFirstStart(h *setup.Host) bool { return h.Identity != nil && h.Located.PID == 0 }

func sayNextCommand(g *term.Global, h *setup.Host) {
	if s, _, _ := nodestatus.ReadStatus(h.StateFolder()); len(s.Protections.Required) > 0 {
		g.Say("next, where you run csm: csm protection list %s", resource.Short(resource.Parent(h.Identity.Node)))
		return
	}

	cluster := resource.Short(resource.Parent(h.Identity.Node))
	switch {
	case len(h.Cassandra.Stores) > 0 && !allowsChanges(h.Instance()):
		g.Say("next, where you run csm: csm cluster adopt %s", cluster)
	case h.Config.Mode == "manage":
		g.Say("next, where you run csm: csm cluster secure %s", cluster)
	default:
		g.Say("next, here, to let CSM change this node: %s\nthen, where you run csm: csm cluster secure %s", allowCommand(h), cluster)
	}
}

// allowCommand returns the command that gives an agent all that `csm cluster secure` needs.
func allowCommand(h *setup.Host) string {
	words := []string{os.Args[0], "join", "--start", "--mode", "manage", "--allow", setup.AllowEdit + "," + setup.AllowRestart}
	if h.Supervisor() != nil {
		words[len(words)-1] = setup.AllowEdit
	}
	if h.Path() != config.DefaultPath {
		words = append(words, "--config", h.Path())
	}
	return shell.Join(words...)
}

// awaitPrepared waits until a stopped node of a secured cluster has its settings and stores, and says what to do next.
// It ignores a status from before since, and one about the file that the node has just left.
func awaitPrepared(ctx context.Context, g *term.Global, h *setup.Host, since time.Time) error {
	if !awaitsFirstStart(h) {
		return nil
	}

	for began := time.Now(); pause(ctx, 250*time.Millisecond); {
		s, _, _ := nodestatus.ReadStatus(h.StateFolder()) // there is none at first
		p, missing := s.Protections, whyUnprepared(s)

		switch {
		case !p.Informed || s.Updated.Before(since) || !paths.SameFile(s.Config, h.Located.Config):
			if time.Since(began) > informedWithin {
				g.Say("no controller has answered the agent yet; check `csm-agent status` before you start Cassandra")
				return nil
			}
		case len(p.Required) == 0 || s.Running:
			sayNextCommand(g, h)
			return nil
		case missing == "":
			inFile := slices.DeleteFunc(p.Required, func(name string) bool { return !slices.Contains(nodeconfig.SettingProtections, name) })
			g.Say("cassandra.yaml and the stores are ready for %s\nnext: start Cassandra", strings.Join(inFile, ", "))
			return nil
		case !p.MayEdit && len(p.Lacking) > 0 || s.Mode != "manage": // the operator has chosen to prepare the node
			g.Say("do not start Cassandra yet: %s", missing)
			return nil
		case slices.ContainsFunc(s.Stores, func(store nodestatus.StoreStatus) bool { return store.Next.Reason == "wrong-names" }):
			return fault.New(fault.Refused, "not-fit-to-start", "do not start Cassandra yet: the node's names lack an address or a host name that it uses").
				Do("run `csm cluster keep-names %s`, then `csm-agent join --start` here", resource.Short(resource.Parent(s.Node)))
		case p.Problem != "" || time.Since(began) > preparedWithin:
			return fault.New(fault.Unavailable, "not-fit-to-start", "do not start Cassandra yet: %s", missing).
				Do("the agent keeps trying; see `csm-agent status`")
		}
	}
	return ctx.Err()
}

// whyUnprepared says what the node lacks for its first start, or "".
func whyUnprepared(s nodestatus.Status) string {
	if message, remedy := s.Protections.Weakness(); message != "" {
		if s.Protections.Problem == "" {
			message += "; " + remedy
		}
		return message
	}

	for _, store := range s.Stores {
		if store.Leaf == "" || store.State == "moving" || store.State == "failed" {
			return "store " + store.Name + " is not ready: " + store.Next.Message
		}
	}
	return s.Problem
}
