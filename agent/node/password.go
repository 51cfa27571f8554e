package node

import (
	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// PasswordFindings reports the stores whose password or format change an operator has yet to finish.
func PasswordFindings(installer *install.Installer, i *cassandra.Instance) (out []*agentv1.Finding) {
	for _, s := range i.Stores {
		if err := installer.PasswordFault(install.Site{Instance: i, Store: s}); err != nil && s.Manageable {
			f := fault.From(err)
			out = append(out, &agentv1.Finding{Code: f.Reason, Severity: string(cassandra.Error), Store: s.Name, Blocks: true,
				Message: clip(f.Message, 1000), Remedy: f.Remedy})
		}
	}
	return out
}

// passwordFinding returns the store's password finding from the last full look, or nil.
func (n *Node) passwordFinding(store string) *agentv1.Finding {
	for _, f := range n.passwords {
		if f.Store == store {
			return f
		}
	}
	return nil
}
