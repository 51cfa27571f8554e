package registry

import (
	"context"
	"encoding/hex"
	"errors"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// SetNames replaces the names of the node's certificates, starting with the next one. No store moves until
// RequestRenewal is called or a renewal is due, because a name change should not cause an unexpected reload.
func (f *Fleet) SetNames(ctx context.Context, node string, names nodenames.Names, actor string) error {
	names, err := names.Normalise()
	if err != nil {
		return err
	}
	if names.Empty() {
		return fault.New(fault.Invalid, "no-names", "a node's certificate needs at least one name")
	}
	_, err = f.propose(ctx, node, actor, "", &clusterv1.SetNodeNames{Node: node, Names: names.Wire()})
	return err
}

func applySetNodeNames(a *state.Apply, c *clusterv1.SetNodeNames) (*clusterv1.Empty, error) {
	return &clusterv1.Empty{}, WriteNames(a, c.Node, nodenames.FromWire(c.Names))
}

// WriteNames is SetNames for handlers.
func WriteNames(a *state.Apply, node string, names nodenames.Names) error {
	column, err := names.Column()
	if err != nil {
		return err
	}
	res, err := a.Exec(`UPDATE nodes SET names = ?, changed = ?, updated_ms = ?, revision = ? WHERE name = ?`, column,
		a.Index, a.Now.UnixMilli(), a.Index, node)
	if err != nil {
		return err
	}
	if n, err := res.RowsAffected(); err != nil || n == 0 {
		if err != nil {
			return err
		}
		return fleetdb.NoNode(node)
	}
	a.Touch(state.Updated, node)
	fleetdb.SignalTarget(a, node)
	return nil
}

// RequestRenewal asks a node's store to move, or all its stores if store is empty. The move happens when it is the
// node's turn. RequestRenewal returns the stores' new generation.
func (f *Fleet) RequestRenewal(ctx context.Context, node, store, reason, actor string) (uint64, error) {
	if reason == "" {
		reason = "renewal asked for"
	}
	r, err := state.ReplyAs[*clusterv1.RequestRenewalReply](f.propose(ctx, node, actor, reason,
		&clusterv1.RequestRenewal{Node: node, Store: store, Reason: reason}))
	if err != nil {
		return 0, err
	}
	return r.Generation, nil
}

func (g gatedHandlers) applyRequestRenewal(a *state.Apply, c *clusterv1.RequestRenewal) (*clusterv1.RequestRenewalReply, error) {
	n, err := fleetdb.ReadNode(a, c.Node)
	if err != nil {
		return nil, err
	}
	stores, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT store FROM stores WHERE node = ? AND (? = '' OR store = ?) ORDER BY store`, c.Node, c.Store, c.Store)
	if err != nil {
		return nil, err
	}
	if len(stores) == 0 {
		return nil, fault.New(fault.NotFound, "no-store", "no such store of %s is known", resource.Short(n.Name)).
			Do("its agent reports stores when it has connected: `csm node get %s`", resource.Short(n.Name))
	}
	for _, s := range stores {
		if err := g.MayRaise(a, n.Name, s); err != nil {
			return nil, err
		}
	}
	for _, s := range stores {
		if err := storeupdate.Raise(a, storeupdate.Request{Node: n.Name, Store: s, Reason: c.Reason}); err != nil {
			return nil, err
		}
	}
	return &clusterv1.RequestRenewalReply{Generation: a.Index, Stores: stores}, nil
}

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
			if resource.Last(s.Name) != l.Store || s.Leaf != hex.EncodeToString(l.SHA256) || s.Installed < s.Generation ||
				n.State != fleetdb.Active {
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
