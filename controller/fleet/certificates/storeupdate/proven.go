package storeupdate

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ProvenSchema creates the table of each port's current proofs, with the hash of the truststore at the time. The column
// authority names the issuer of the offered certificate, and is empty for the prober's own. The column marker means
// that the leaf was new in this proof, so Cassandra has read both files since they were written.
const ProvenSchema = `
CREATE TABLE port_proofs (
	node TEXT NOT NULL,
	store TEXT NOT NULL,
	kind INTEGER NOT NULL,
	address TEXT NOT NULL,
	port INTEGER NOT NULL,
	authority TEXT NOT NULL,
	generation INTEGER NOT NULL,
	truststore_sha256 BLOB,
	leaf_sha256 BLOB,
	anchor_sha256 BLOB,
	marker INTEGER NOT NULL,
	prober TEXT NOT NULL,
	proved INTEGER NOT NULL,
	proved_ms INTEGER NOT NULL,
	PRIMARY KEY (node, store, kind, address, port, authority)
) STRICT, WITHOUT ROWID;
`

// Proven holds the current proofs of a store. It omits proofs that were contradicted later.
type Proven struct {
	Node, Store string
	Incarnation uint64
	// Generation is the installed generation.
	Generation uint64
	// Leaf is the installed leaf if every port was seen to serve it, and nil otherwise. Authority is the authority that
	// issued the installed leaf. It is empty for another CA's leaf.
	Leaf      []byte
	Authority string
	// Issuer is the issuer of that authority.
	Issuer string
	Ports  []PortProven
	// Kept is the other CA's leaf that ours replaced. It is nil if there was none or it is no longer needed.
	Kept *PreviousLeaf

	anchors [][]byte // in the truststore, as reported
}

// PortProven holds the current proofs of one TLS port.
type PortProven struct {
	Kind    agentv1.PortKind
	Address string
	Port    uint32
	// Asks is true if the port asks for client certificates. If it does not, no offered certificate can prove trust.
	Asks bool
	// Served is true if a neighbour was served the installed leaf. Anchor is the SHA-256 of its chain's anchor.
	Served bool
	Anchor []byte
	// Marker is true if the leaf was new when it was seen with the current truststore. That shows that Cassandra has
	// read this truststore.
	Marker bool
	// Accepted maps an authority to the proof that the port accepted its certificate with the current truststore.
	Accepted map[string]Accepted
}

// Accepted is one proof of trust.
type Accepted struct {
	Prober     string
	Generation uint64
	Revision   uint64
	Time       time.Time
}

// Gap is a missing proof, with a stable code and a message.
type Gap struct{ Code, Message string }

// ProvenOf reads the current proofs of a store. In Apply, q is the transaction.
func ProvenOf(ctx context.Context, q state.Querier, node, store string) (Proven, error) {
	all, err := readProven(ctx, q, node, node)
	if err != nil {
		return Proven{Node: node, Store: store}, err
	}
	for _, p := range all {
		if p.Store == store {
			return p, nil
		}
	}
	return Proven{Node: node, Store: store}, errNoStore(node, store)
}

// ProvenIn reads the current proofs of every store of a cluster, keyed by the store's full name.
func ProvenIn(ctx context.Context, q state.Querier, cluster string) (map[string]Proven, error) {
	all, err := provenStores.Of(ctx, q, cluster)
	out := make(map[string]Proven, len(all))
	for _, p := range all {
		out[resource.Store(p.Node, p.Store)] = p
	}
	return out, err
}

var provenStores = derived.List[Proven]{Name: "proven", Read: readProven, Child: func(p *Proven) string { return p.Node },
	From: map[string]string{"nodes": "name", "stores": "node", "port_proofs": "node"}}

func readProven(ctx context.Context, q state.Querier, first, last string) ([]Proven, error) {
	type row struct {
		Proven
		leaf, proven []byte
	}
	stores, err := state.Collect(ctx, q, func(r state.Scanner) (x row, err error) {
		var wanted, facts, instance, kept []byte
		var issuer string
		var keptDone bool
		if err := r.Scan(&x.Node, &x.Store, &x.Incarnation, &instance, &x.Generation, &x.leaf, &x.proven, &wanted, &issuer,
			&facts, &kept, &keptDone); err != nil {
			return x, err
		}
		var f agentv1.StoreFacts
		var i agentv1.InstanceFacts
		if err = proto.Unmarshal(facts, &f); err == nil {
			err = proto.Unmarshal(instance, &i)
		}
		if err != nil {
			return x, fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", x.Node)
		}
		x.anchors = append(f.Anchors, f.PeerRoots...)
		if len(kept) > 0 && !keptDone {
			x.Kept = previousLeafOf(kept, &f)
		}
		if bytes.Equal(x.leaf, wanted) && issuer != "" {
			x.Authority, x.Issuer = resource.Parent(issuer), issuer
		}
		for _, port := range f.Ports {
			x.Ports = append(x.Ports,
				PortProven{Kind: port.Kind, Address: port.Address, Port: port.Port, Asks: asksForCertificate(&i, port.Kind),
					Accepted: map[string]Accepted{}})
		}
		return x, nil
	}, `SELECT n.name, s.store, n.incarnation, n.instance, s.installed, s.leaf_sha256, s.proven_sha256, s.wanted_sha256, s.issuer, s.facts, s.kept_sha256, s.kept_done
		FROM stores s JOIN nodes n ON n.name = s.node WHERE s.node BETWEEN ? AND ? ORDER BY s.node, s.store`, first, last)
	if err != nil {
		return nil, err
	}
	type key struct{ node, store string }
	at := make(map[key]*row, len(stores))
	for i := range stores {
		at[key{stores[i].Node, stores[i].Store}] = &stores[i]
	}
	_, err = state.Collect(ctx, q, func(r state.Scanner) (struct{}, error) {
		x := proofRow{port: &agentv1.Port{}}
		var k key
		err := r.Scan(&k.node, &k.store, &x.port.Kind, &x.port.Address, &x.port.Port, &x.authority, &x.generation, &x.leaf,
			&x.anchor, &x.marker, &x.prober, &x.revision, &x.ms)
		if s := at[k]; s != nil && err == nil {
			s.addProof(x, s.leaf)
		}
		return struct{}{}, err
	}, `SELECT p.node, p.store, p.kind, p.address, p.port, p.authority, p.generation, p.leaf_sha256, p.anchor_sha256, p.marker, p.prober, p.proved, p.proved_ms
		FROM stores s JOIN port_proofs p ON p.node = s.node AND p.store = s.store AND p.truststore_sha256 IS s.truststore_sha256
		WHERE p.node BETWEEN ? AND ? ORDER BY p.node, p.store, p.kind, p.address, p.port, p.authority`, first, last)
	out := make([]Proven, len(stores))
	for i, x := range stores {
		all := len(x.Ports) > 0 && len(x.leaf) > 0 && bytes.Equal(x.leaf, x.proven)
		for _, port := range x.Ports {
			all = all && port.Served
		}
		if out[i] = x.Proven; all {
			out[i].Leaf = x.leaf
		}
	}
	return out, err
}

type proofRow struct {
	port                 *agentv1.Port
	authority, prober    string
	generation, revision uint64
	leaf, anchor         []byte
	marker               bool
	ms                   int64
}

func (p *Proven) addProof(x proofRow, leaf []byte) {
	for i := range p.Ports {
		at := &p.Ports[i]
		switch {
		case at.Kind != x.port.Kind || at.Address != x.port.Address || at.Port != x.port.Port:
		case x.authority != "":
			at.Accepted[x.authority] = Accepted{Prober: x.prober, Generation: x.generation, Revision: x.revision,
				Time: time.UnixMilli(x.ms).UTC()}
		case bytes.Equal(x.leaf, leaf):
			at.Served, at.Marker, at.Anchor = true, x.marker, x.anchor
		}
	}
}

// MissingTrustProofs returns the proofs that are missing to show that every port trusts an authority. anchors are the SHA-256
// of the authority's anchors. A port that asks for client certificates must have accepted one from the authority. Any
// other port must have served a leaf that is newer than the truststore.
func (p Proven) MissingTrustProofs(authority string, anchors [][]byte) (gaps []Gap) {
	if len(p.Ports) == 0 {
		return []Gap{{"no-ports", fmt.Sprintf("store %s of %s has no TLS port", p.Store, resource.Short(p.Node))}}
	}
	for _, a := range anchors {
		if !fleetdb.Contains(p.anchors, a) {
			gaps = append(gaps, Gap{"anchor-missing",
				fmt.Sprintf("the truststore of store %s of %s lacks the anchor %.12s", p.Store, resource.Short(p.Node), fleetdb.HexText(a))})
		}
	}
	for _, x := range p.Ports {
		where := fmt.Sprintf("%s port %s:%d of %s", fleetdb.PortName(x.Kind), x.Address, x.Port, resource.Short(p.Node))
		if _, ok := x.Accepted[authority]; x.Asks && !ok {
			gaps = append(gaps, Gap{"trust-not-proved", where + " was not seen to accept a certificate of " + resource.Last(authority)})
		}
		if !x.Asks && !(x.Served && x.Marker) {
			gaps = append(gaps, Gap{"marker-not-proved",
				where + " asks for no certificate, and no leaf newer than the truststore was seen on it"})
		}
	}
	return gaps
}

// Serving returns the proofs that are missing to show that every port serves a leaf of an authority.
func (p Proven) Serving(authority string) []Gap {
	switch {
	case p.Leaf == nil:
		return []Gap{{"leaf-not-proved",
			fmt.Sprintf("no neighbour has seen the leaf in store %s of %s on each of its ports", p.Store, resource.Short(p.Node))}}
	case p.Authority != authority:
		return []Gap{{"leaf-of-another",
			fmt.Sprintf("store %s of %s serves a leaf of another authority than %s", p.Store, resource.Short(p.Node),
				resource.Last(authority))}}
	}
	return nil
}

// keepProofs saves the proofs of a move that ended as proven. A failed move invalidates all proofs of the store.
func keepProofs(a *state.Apply, n fleetdb.Node, c *clusterv1.CompleteMove, m fleetdb.Move) error {
	switch c.Outcome {
	case agentv1.MoveOutcome_MOVE_OUTCOME_FAILED:
		return forgetProofs(a, n.Name, m.Store, nil)
	case agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN:
	default:
		return nil
	}
	marker := len(m.Issued) > 0 && bytes.Equal(m.Issued, c.AfterSha256)
	// Neighbours' proofs sort after the node's own, so they overwrite them.
	tasks, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT task FROM proof_tasks WHERE claim = ? AND leaf_sha256 = ? AND verdict = ? AND recorded > 0
		ORDER BY prober <> node, recorded, task`, m.Claim, c.AfterSha256, int(agentv1.Verdict_VERDICT_ACCEPTED))
	if err != nil {
		return err
	}
	for _, t := range tasks {
		if err := keepProof(a, t, n.Name, m.Store, marker); err != nil {
			return err
		}
	}
	return nil
}

// keepProof saves an accepted proof with the store's current truststore and generation. A marker stays set while the
// same leaf is seen with the same truststore.
func keepProof(a *state.Apply, task, node, store string, marker bool) error {
	_, err := a.Exec(`INSERT INTO port_proofs (node, store, kind, address, port, authority, generation, truststore_sha256, leaf_sha256, anchor_sha256, marker, prober, proved, proved_ms)
		SELECT t.node, s.store, t.kind, t.address, t.port, t.authority, s.installed, s.truststore_sha256, t.leaf_sha256, t.anchor_sha256, ?, t.prober, ?, ?
		FROM proof_tasks t JOIN stores s ON s.name = ? WHERE t.task = ? AND t.node = ?
		ON CONFLICT (node, store, kind, address, port, authority) DO UPDATE SET generation = excluded.generation,
		marker = max(excluded.marker, CASE WHEN port_proofs.truststore_sha256 IS excluded.truststore_sha256 AND port_proofs.leaf_sha256 IS excluded.leaf_sha256 THEN port_proofs.marker ELSE 0 END),
		truststore_sha256 = excluded.truststore_sha256, leaf_sha256 = excluded.leaf_sha256, anchor_sha256 = excluded.anchor_sha256,
		prober = excluded.prober, proved = excluded.proved, proved_ms = excluded.proved_ms`,
		state.Flag(marker), a.Index, a.Now.UnixMilli(), resource.Store(node, store), task, node)
	return err
}

// forgetProofs deletes the proofs made with any other truststore, or all proofs if truststore is nil.
func forgetProofs(a *state.Apply, node, store string, truststore []byte) error {
	_, err := a.Exec(`DELETE FROM port_proofs WHERE node = ? AND store = ? AND (truststore_sha256 IS NULL OR ? IS NULL OR truststore_sha256 <> ?)`,
		node, store, fleetdb.Nullable(truststore), fleetdb.Nullable(truststore))
	return err
}
