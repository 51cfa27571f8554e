package fleet

import (
	"context"
	"encoding/hex"
	"errors"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Leaf is a certificate that was issued for a store of a node.
type Leaf struct {
	Node, Store string
	SHA256      []byte
}

// ReplaceLeaves requests a renewal for each of these leaves that is still installed and has no pending move. It returns
// the nodes that it asked. A node that cannot renew now, for example during a rollout, is left for the next call.
func (f *Fleet) ReplaceLeaves(ctx context.Context, leaves []Leaf, reason, actor string) (asked []string, err error) {
	for _, l := range leaves {
		n, problem := f.GetNode(ctx, l.Node)
		if fault.Is(problem, fault.NotFound) {
			continue
		}
		if problem != nil {
			return asked, errors.Join(err, problem)
		}
		for _, s := range n.Stores {
			if resource.Last(s.Name) != l.Store || s.Leaf != hex.EncodeToString(l.SHA256) || s.Installed < s.Generation || n.State != Active {
				continue
			}
			if _, problem := f.RequestRenewal(ctx, l.Node, l.Store, reason, actor); problem != nil {
				err = errors.Join(err, problem)
				continue
			}
			asked = append(asked, l.Node)
		}
	}
	return asked, err
}
