package node

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node/hostcheck"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// hostFindings returns the findings about this host. It reopens a store only if the store's facts show a problem.
func (n *Node) hostFindings() (out []*agentv1.Finding) {
	if n.inst.Product != "" {
		return nil
	}
	out = slices.Concat(n.passwords, n.deletions, n.config.runner.Findings(), hostcheck.StateFindings(n.folder.Dir(), n.folder.InstallDir()))
	for i, s := range n.inst.Stores {
		out = append(out, addressFindings(n.inst, s, n.uncertifiedAddresses(s))...)
		out = append(out, n.clientNameFindings(s)...)
		if i < len(n.stores) && n.stores[i].Detail != "" {
			if f := hostcheck.RestartFinding(s); f != nil {
				out = append(out, f)
			}
		}
	}
	return append(append(out, hostcheck.WritableFindings(n.inst)...), hostcheck.SpaceFindings(n.inst)...)
}

// deletionFindings reports the stores that another program keeps deleting.
func (in *instance) deletionFindings() (out []*agentv1.Finding) {
	for _, s := range in.inst.Stores {
		last := in.installer.RepeatedDeletion(in.site(s))
		if last.IsZero() {
			continue
		}

		out = append(out, &agentv1.Finding{Code: "store-deleted", Severity: string(cassandra.Warning), Store: s.Name,
			Message: fmt.Sprintf("another program keeps deleting store %s, last at %s; Cassandra cannot start until the agent has restored it",
				s.Name, last.UTC().Format(time.RFC3339)),
			Remedy: "stop that program, such as Puppet or a cleanup job, from purging the store folder; this warning ends two days later"})
	}
	return out
}

// PasswordFindings reports the stores whose password or format change an operator has yet to finish.
func PasswordFindings(installer *install.Installer, i *cassandra.Instance) (out []*agentv1.Finding) {
	for _, s := range i.Stores {
		if err := installer.PasswordFault(install.Site{Instance: i, Store: s}); err != nil && s.Manageable {
			f := fault.From(err)
			out = append(out, &agentv1.Finding{Code: f.Reason, Severity: string(cassandra.Error), Store: s.Name, Blocks: true,
				Message: clip.Bytes(f.Message, 1000), Remedy: f.Remedy})
		}
	}
	return out
}

// passwordFinding returns the store's password finding from the last full look, or nil.
func (in *instance) passwordFinding(store string) *agentv1.Finding {
	for _, f := range in.passwords {
		if f.Store == store {
			return f
		}
	}
	return nil
}
