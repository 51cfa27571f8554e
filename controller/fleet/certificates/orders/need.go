package orders

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// minUsable is the least remaining lifetime with which a certificate is still handed to a node.
const minUsable = time.Hour

// storeView holds all that decide needs to know about one store.
type storeView struct {
	choice   Choice
	settings Settings
	// names are those that the next certificate must have.
	names nodenames.Names
	// isSeparate is true if the store serves only CQL, and the internode port cannot come to share it.
	isSeparate bool
	// hasOwnLeaf is true if CSM has installed a leaf. raised is the generation of a renewal that an operator waits for, or 0.
	hasOwnLeaf bool
	raised     uint64
	// orders holds the store's orders, oldest first.
	orders []Order
}

// Need is what a store must order and install.
type Need struct {
	// Settings is zero unless another CA signs for the store.
	Settings Settings
	// Ticket names the next order, Names is its content, and OrderAt its time. OrderAt is zero while Open is set.
	Ticket  string
	Names   nodenames.Names
	OrderAt time.Time
	// Current is installed, Open is unanswered, and Install is what the next move installs. Each may be nil.
	Current, Open, Install *Order
	// OwnLeaf is true while the store has not left CSM's own CA.
	OwnLeaf bool
	// IsBlocked is true if the store cannot order, because its node has no name that the signer accepts.
	IsBlocked bool
}

// Applies reports whether another CA signs for the store.
func (n Need) Applies() bool { return n.Settings.Authority != "" }

// decide is pure.
func decide(v storeView, now time.Time) (n Need) {
	var latest Order
	for i, o := range v.orders {
		if latest = o; o.Installed {
			n.Current = &v.orders[i]
		}
	}
	if v.choice.Authority == "" || !v.isSeparate && n.Current == nil {
		return n
	}

	n.Settings, n.Names, n.OwnLeaf = v.settings, v.names, n.Current == nil && v.hasOwnLeaf
	ticket := sha256.Sum256(fmt.Appendf(nil, "%d %s %s %q %s%s", v.choice.Revision, latest.Name, v.settings.Authority, v.names.All(),
		v.settings.KeyAlgorithm, v.settings.Subject))
	n.Ticket, n.IsBlocked = hex.EncodeToString(ticket[:16]), v.names.Empty()

	isUsable := func(o *Order) bool {
		return o != nil && o.State == Issued && !o.IsRevoked() && o.NotAfter.Sub(now) > minUsable
	}
	if isUsable(n.Current) && v.raised == 0 {
		n.Install = n.Current
	}

	fits := latest.Authority == v.settings.Authority && slices.Equal(latest.Names.All(), v.names.All())
	switch {
	case fits && latest.State.IsUnanswered() && !v.settings.outdates(latest):
		n.Open = &latest
	case fits && !latest.Installed && isUsable(&latest):
		n.Install = &latest
	case n.Install != nil && n.Install.Authority == v.settings.Authority && latest.Installed:
		n.OrderAt = n.Install.NextOrder
	default:
		n.OrderAt = v.choice.UpdateTime
	}
	return n
}

// ReadNeed returns what a store must order and install.
func ReadNeed(ctx context.Context, q state.Querier, node, store string, now time.Time) (Need, error) {
	choice, err := ReadChoice(ctx, q, resource.Parent(node))
	if err != nil || choice.Revision == 0 {
		return Need{}, err
	}
	v, err := readStore(ctx, q, choice, node, store)
	return decide(v, now), err
}

func readStore(ctx context.Context, q state.Querier, choice Choice, node, store string) (v storeView, err error) {
	var names string
	var encoded []byte
	var hasPeerCA bool

	// A rotation pins the store's authority. It replaces only CSM's part, so it must not wait for the other CA.
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT (SELECT names FROM nodes WHERE name = node), facts,
		wanted_sha256 IS NOT NULL OR `+fleetdb.GivenLeaf+`,
		iif(generation > installed AND installed > 0 AND wish_authority = '' AND wish_move IN (0, ?3), generation, 0),
		EXISTS (SELECT 1 FROM stores p WHERE p.node = ?1 AND p.store = 'peers')
		FROM stores WHERE node = ?1 AND store = ?2`, node, store, int(agentv1.MoveKind_MOVE_KIND_RENEW)).
		Scan(&names, &encoded, &v.hasOwnLeaf, &v.raised, &hasPeerCA))
	if err != nil || !found {
		return v, err
	}

	var facts agentv1.StoreFacts
	if err := proto.Unmarshal(encoded, &facts); err != nil {
		return v, fmt.Errorf("read store %s of %s: %w", store, node, err)
	}
	if len(facts.Ports) != 1 || facts.Ports[0].Kind != agentv1.PortKind_PORT_KIND_CQL {
		return v, nil
	}

	v.choice, v.isSeparate = choice, hasPeerCA || store == "client"
	if len(facts.OtherCa.GetRootSha256()) > 0 { // a restore may have lost its order, and CSM must not take that CA's place
		v.hasOwnLeaf = false
	}

	if v.orders, err = selectOrders(ctx, q, `o.node = ? AND o.store = ?`, node, store); err != nil || choice.Authority == "" {
		return v, err
	}
	if err := judgeChains(ctx, q, v.orders); err != nil {
		return v, err
	}
	if v.settings, err = ReadSettings(ctx, q, choice.Authority); err != nil {
		return v, err
	}
	v.names, err = NamesFor(ctx, q, v.settings, resource.Parent(node), names)
	return v, err
}

// ReadRenewal returns when a store, given by its full name, asks for the successor of another CA's certificate. It is zero if the
// store holds none.
func ReadRenewal(ctx context.Context, q state.Querier, store string) (time.Time, error) {
	node := resource.Parent(store)
	choice, err := ReadChoice(ctx, q, resource.Parent(node))
	if err != nil || choice.Revision == 0 {
		return time.Time{}, err
	}

	held, err := selectOrders(ctx, q, `o.node = ? AND o.store = ? AND o.leaf_sha256 = s.leaf_sha256`, node, resource.Last(store))
	switch {
	case err != nil || len(held) == 0:
		return time.Time{}, err
	case held[0].Authority != choice.Authority:
		return choice.UpdateTime, nil
	}
	return held[0].NextOrder, nil
}

// NamesFor returns the names that a node orders. column holds its own names as the table of nodes does.
func NamesFor(ctx context.Context, q state.Querier, s Settings, cluster, column string) (nodenames.Names, error) {
	names, err := nodenames.FromColumn(column)
	if err != nil {
		return names, err
	}
	if s.DNSOnly {
		names.IPs = nil
	}
	return names.WithShared(ctx, q, cluster, "client")
}

// AddToTarget adds what another CA signs to a node's target.
func AddToTarget(ctx context.Context, q state.Querier, t *agentv1.Target, now time.Time) error {
	choice, err := ReadChoice(ctx, q, resource.Parent(t.Node))
	if err != nil || choice.Revision == 0 {
		return err
	}
	if t.ServedRoots, err = Roots(ctx, q, resource.Parent(t.Node)); err != nil {
		return err
	}

	for _, s := range t.Stores {
		v, err := readStore(ctx, q, choice, t.Node, s.Store)
		if err != nil {
			return err
		}

		switch n := decide(v, now); {
		case n.Applies():
			if s.Signing, err = n.signing(); err != nil {
				return err
			}
			// The store's own time of renewal is that of its next order, which needs no move.
			if n.Current != nil && s.RenewAt.AsTime().Equal(n.Current.NextOrder) {
				s.RenewAt = timestamppb.New(n.Current.ClientRenew)
			}
		case n.Current != nil && bytes.Equal(n.Current.Leaf, s.LeafSha256): // the cluster has returned to its own CA
			s.RenewAt = timestamppb.New(choice.UpdateTime)
		}
	}
	return nil
}

func (n Need) signing() (*agentv1.Signing, error) {
	names, err := n.Names.Certificate()
	if err != nil {
		return nil, err
	}

	g := &agentv1.Signing{Ticket: n.Ticket, CommonName: signer.CommonName(names), Dns: n.Names.DNS, Ips: n.Names.IPs,
		KeyAlgorithm: n.Settings.KeyAlgorithm, OwnLeaf: n.OwnLeaf}
	if g.Subject, err = n.Settings.EncodeSubject(names); err != nil {
		return nil, err
	}
	if !n.OrderAt.IsZero() && !n.IsBlocked {
		g.OrderAt = timestamppb.New(n.OrderAt)
	}
	if n.Open != nil && n.Open.State != Stopped {
		g.OpenKeySha256 = n.Open.Key
	}

	if n.Install != nil {
		chain, err := n.Install.certificates()
		if err != nil {
			return nil, err
		}
		g.Chain = certificate.Raw(chain)
	}
	return g, nil
}
