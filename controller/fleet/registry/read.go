package registry

import (
	"context"
	"encoding/hex"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// HasCluster reports whether a cluster exists, without loading it.
func (f *Fleet) HasCluster(ctx context.Context, name string) (bool, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (bool, error) { return hasCluster(ctx, q, name) })
}

func hasCluster(ctx context.Context, q state.Querier, name string) (held bool, err error) {
	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM clusters WHERE name = ?)`, name).Scan(&held)
	return held, err
}

// GetCluster reads one cluster.
func (f *Fleet) GetCluster(ctx context.Context, name string) (Cluster, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (Cluster, error) {
		cs, err := f.readClusters(ctx, q, `c.name = ?`, 1, name)
		if err != nil {
			return Cluster{}, err
		}
		if len(cs) == 0 {
			return Cluster{}, fleetdb.NoCluster(name)
		}
		return cs[0], nil
	})
}

// ListClusters reads the clusters of a tenant ("-" for all), by name. next is empty at the end.
func (f *Fleet) ListClusters(ctx context.Context, tenant string, p Page) (list []Cluster, next string, err error) {
	list, err = state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]Cluster, error) {
		return f.readClusters(ctx, q, `c.name > ? AND (? = '-' OR substr(c.name, 1, length(?)) = ?)`, p.size()+1, p.Token,
			tenant, resource.Tenant(tenant)+"/", resource.Tenant(tenant)+"/")
	})
	if len(list) > p.size() {
		list = list[:p.size()]
		next = list[len(list)-1].Name
	}
	return list, next, err
}

func (f *Fleet) readClusters(ctx context.Context, q state.Querier, where string, limit int, args ...any) ([]Cluster, error) {
	list, err := state.Collect(ctx, q, func(r state.Scanner) (c Cluster, err error) {
		var created, updated int64
		err = r.Scan(&c.Name, &c.UID, &c.CassandraName, &c.Authority, &c.Region, &c.TrustDomain, &c.BundleVersion, &created,
			&updated, &c.Revision, &c.Nodes)
		c.CreateTime, c.UpdateTime = state.Time(created), state.Time(updated)
		return c, err
	}, `SELECT c.name, c.uid, c.cassandra_name, c.authority, c.region, c.trust_domain, c.bundle_version, c.created_ms, c.updated_ms, c.revision,
		(SELECT count(*) FROM nodes n WHERE n.cluster = c.name)
		FROM clusters c WHERE `+where+` ORDER BY c.name LIMIT ?`, append(args, limit)...)
	now := f.clock.Now().UnixMilli()
	for i := range list {
		c := &list[i]
		if err != nil {
			break
		}
		if c.Pushed, err = countIdlePushed(ctx, q, c.Name); err != nil {
			return nil, err
		}
		if c.Connected, err = f.countConnected(ctx, q, c.Name); err != nil {
			break
		}
		if c.Frozen, err = freeze.Lookup(ctx, q, c.Name, now); err != nil {
			break
		}
		if err = c.readLifecycle(ctx, q); err != nil {
			break
		}
		if c.Conditions, err = readConditions(ctx, q, c.Name, c.Frozen, f.clock.Now()); err != nil {
			break
		}
		if c.Moving, err = state.Collect(ctx, q, state.Text,
			`SELECT DISTINCT node FROM moves INDEXED BY moves_open WHERE cluster = ? AND state = 'open' AND expires_ms > ? ORDER BY node`,
			c.Name, now); err != nil {
			break
		}
		c.Anchors, err = state.Collect(ctx, q, state.Text,
			`SELECT lower(hex(sha256)) FROM trust_anchors WHERE trust_domain = ? ORDER BY sha256`, c.TrustDomain)
	}
	return list, err
}

// countIdlePushed counts the nodes of a cluster that are between two pushes.
func countIdlePushed(ctx context.Context, q state.Querier, cluster string) (n int, err error) {
	err = q.QueryRowContext(ctx, `SELECT count(*) FROM push_targets t CROSS JOIN nodes n ON n.name = t.node
		JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE t.node BETWEEN ? AND ? AND g.state = 'active' AND g.connected = 0`, cluster+"/", cluster+"0").Scan(&n)
	return n, err
}

// countConnected counts the nodes of a cluster that have a stream to a reachable controller.
func (f *Fleet) countConnected(ctx context.Context, q state.Querier, cluster string) (int, error) {
	type held struct {
		controller string
		streams    int
	}
	all, err := state.Collect(ctx, q, func(r state.Scanner) (h held, err error) {
		err = r.Scan(&h.controller, &h.streams)
		return h, err
	}, `SELECT controller, count(*) FROM agents WHERE connected = 1 AND node BETWEEN ? AND ? GROUP BY controller`,
		cluster+"/", cluster+"0") // only the agent of a node's current incarnation can be connected
	sum := 0
	for _, h := range all {
		if f.isReachable(h.controller) {
			sum += h.streams
		}
	}
	return sum, err
}

// GetNode reads one node with its stores, its open claim and an explanation of its state.
func (f *Fleet) GetNode(ctx context.Context, name string) (Node, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (Node, error) {
		ns, err := f.readNodes(ctx, q, (*nodeLoader).addDetails, `n.name = ?`, 1, name)
		if err != nil {
			return Node{}, err
		}
		if len(ns) == 0 {
			return Node{}, fleetdb.NoNode(name)
		}
		return ns[0], nil
	})
}

// ListNodes reads the nodes of a cluster, sorted by name. If cluster ends in "/-", it reads all clusters of the tenant
// (AIP-159).
func (f *Fleet) ListNodes(ctx context.Context, cluster string, p Page) (list []Node, next string, err error) {
	where, arg := `n.cluster = ?`, cluster
	if resource.Last(cluster) == "-" {
		arg = resource.Parent(cluster) + "/"
		where = `substr(n.name, 1, length(?1)) = ?1`
		if resource.Segment(cluster, "tenants") == "-" {
			arg = "tenants/"
		}
	}
	list, err = state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]Node, error) {
		return f.readNodes(ctx, q, (*nodeLoader).addDetails, where+` AND n.name > ?2`, p.size()+1, arg, p.Token)
	})
	if len(list) > p.size() {
		list = list[:p.size()]
		next = list[len(list)-1].Name
	}
	return list, next, err
}

func (f *Fleet) readNodes(ctx context.Context, q state.Querier, fill func(*nodeLoader, context.Context, *Node) error,
	where string, limit int, args ...any) ([]Node, error) {
	list, err := state.Collect(ctx, q, scanNodeView, nodeViewColumns+` WHERE `+where+` ORDER BY n.name LIMIT `+strconv.Itoa(limit), args...)
	if err != nil {
		return nil, err
	}
	r, err := newNodeLoader(ctx, q, f.clock.Now())
	if err != nil {
		return nil, err
	}
	r.f = f
	for i := range list {
		if err := fill(r, ctx, &list[i]); err != nil {
			return nil, err
		}
	}
	return list, nil
}

const nodeViewColumns = `SELECT n.name, n.cluster, n.uid, n.incarnation, n.names, n.instance, n.created_ms, n.updated_ms, n.revision,
	coalesce(g.state, 'pending'), coalesce(g.reason, ''), g.facts, coalesce(g.connected, 0), coalesce(g.controller, ''),
	coalesce(g.transition_ms, 0), coalesce(g.joined_ms, 0)
	FROM nodes n LEFT JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation`

func scanNodeView(r state.Scanner) (n Node, err error) {
	var names string
	var instance, agent []byte
	var created, updated, transition, joined int64
	if err := r.Scan(&n.Name, &n.Cluster, &n.UID, &n.Incarnation, &names, &instance, &created, &updated, &n.Revision,
		&n.State, &n.StateReason, &agent, &n.Agent.Connected, &n.Agent.Controller, &transition, &joined); err != nil {
		return n, err
	}
	n.CreateTime, n.UpdateTime, n.Agent.Transition, n.Agent.Joined = state.Time(created), state.Time(updated), state.Time(transition), state.Time(joined)
	if n.Names, err = nodenames.FromColumn(names); err != nil {
		return n, err
	}
	var a agentv1.AgentFacts
	var c agentv1.InstanceFacts
	if err := proto.Unmarshal(agent, &a); err != nil {
		return n, fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", n.Name)
	}
	if err := proto.Unmarshal(instance, &c); err != nil {
		return n, fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", n.Name)
	}
	n.reported = &c
	n.Agent.Version, n.Agent.Protocol, n.Agent.OS, n.Agent.Arch, n.Agent.Mode, n.Agent.Hold = a.Version, a.Protocol, a.Os, a.Arch, fleetdb.ModeName(a.Mode), a.Hold
	n.Agent.Region, n.Agent.RegionSource, n.Agent.chooses = a.GetChoice().GetRegion(), a.GetChoice().GetSource(), a.Choice != nil
	n.Instance = Instance{ClusterName: c.ClusterName, HostID: c.HostId, ConfigPath: c.ConfigPath,
		ListenAddress: c.ListenAddress, BroadcastAddress: c.BroadcastAddress,
		RPCAddress: c.RpcAddress, BroadcastRPCAddress: c.BroadcastRpcAddress,
		StoragePort: c.StoragePort, NativePort: c.NativePort, Datacenter: c.Datacenter,
		Rack: c.Rack, Version: c.CassandraVersion, Running: c.Running, InternodeTLS: tlsMode(c.Internode)}
	n.Links, n.Instance.Reload = ring.LinksFrom(n.Name, c.Links), storeupdate.ReloadOf(&c)
	n.Instance.Allows = allowedChanges(c.Migration)
	for _, file := range c.KeptFiles {
		n.Instance.KeptFiles = append(n.Instance.KeptFiles, KeptFile{Path: file.Path, Purpose: file.Purpose})
	}
	for _, x := range c.Findings {
		n.Instance.Findings = append(n.Instance.Findings,
			Finding{Code: x.Code, Severity: x.Severity, Message: x.Message, Remedy: x.Remedy, Store: x.Store, Blocks: x.Blocks})
	}
	return n, nil
}

func tlsMode(s *agentv1.TLSSection) string {
	switch {
	case s == nil:
		return ""
	case !s.Enabled:
		return "none"
	case s.ClientAuth != "true":
		return "one-way"
	}
	return "mutual"
}

func (f *Fleet) markRevoked(ctx context.Context, q state.Querier, stores []Store) error {
	for i := range stores {
		leaf, err := hex.DecodeString(stores[i].Leaf)
		if err != nil {
			continue
		}
		if stores[i].Revoked, err = f.isRevoked(ctx, q, leaf); err != nil {
			return err
		}
		if err := f.addOrders(ctx, q, &stores[i]); err != nil {
			return err
		}
	}
	return nil
}

// addOrders adds what follows if another CA signs for the store.
func (f *Fleet) addOrders(ctx context.Context, q state.Querier, s *Store) error {
	if len(s.Ports) != 1 || s.Ports[0].Kind != fleetdb.PortName(agentv1.PortKind_PORT_KIND_CQL) {
		return nil
	}

	renewal, err := orders.ReadRenewal(ctx, q, s.Name)
	if err != nil {
		return err
	}
	if !renewal.IsZero() {
		s.RenewAt = renewal
	}

	isDue := !s.RenewAt.IsZero() && s.RenewAt.Before(f.clock.Now())
	if isDue || s.Installed < s.Generation {
		s.ordered, err = orders.AwaitedBy(ctx, q, s.Name, f.clock.Now())
	}
	return err
}

func (f *Fleet) isRevoked(ctx context.Context, q state.Querier, leaf []byte) (bool, error) {
	if len(leaf) == 0 || f.revoked == nil {
		return false, nil
	}
	return f.revoked(ctx, q, leaf)
}

func storeViews(ctx context.Context, q state.Querier, node string) ([]Store, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (s Store, err error) {
		var st agentv1.InstallState
		var ks, ts, wanted, leaf, proven, facts []byte
		var notAfter, renewAt int64
		if err := r.Scan(&s.Name, &s.Generation, &s.Installed, &s.Reason, &st, &ks, &ts, &wanted, &leaf, &proven, &notAfter,
			&renewAt, &s.Unproved, &facts,
			&s.rotating, &s.planned, &s.foreign); err != nil {
			return s, err
		}
		s.State, s.KeystoreHash, s.TruststoreHash, s.Wanted, s.Leaf, s.Proven = fleetdb.StateName(st), fleetdb.HexText(ks), fleetdb.HexText(ts), fleetdb.HexText(wanted), fleetdb.HexText(leaf), fleetdb.HexText(proven)
		s.NotAfter, s.RenewAt, s.moveAt = state.Time(notAfter), state.Time(renewAt), state.Time(renewAt)
		var x agentv1.StoreFacts
		if err := proto.Unmarshal(facts, &x); err != nil {
			return s, fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", s.Name)
		}
		s.Format, s.KeystorePath, s.TruststorePath, s.Detail = fleetdb.FormatName(x.Format), x.KeystorePath, x.TruststorePath, x.Detail
		s.required = nodenames.FromWire(x.GetRequired()).All()
		for _, p := range x.Ports {
			s.Ports = append(s.Ports, Port{Kind: fleetdb.PortName(p.Kind), Address: p.Address, Port: p.Port})
		}
		return s, nil
	}, `SELECT name, generation, installed, reason, state, keystore_sha256, truststore_sha256, wanted_sha256, leaf_sha256, proven_sha256, not_after_ms, renew_at_ms, unproved, facts,
		wish_authority <> '', plan_hash IS NOT NULL,
		CASE WHEN state = ? AND (leaf_sha256 IS NULL OR leaf_sha256 IS NOT wanted_sha256) THEN NOT `+fleetdb.GivenLeaf+` ELSE 0 END
		FROM stores WHERE node = ? ORDER BY store`, int(agentv1.InstallState_INSTALL_STATE_FOREIGN), node)
}

// ListMoves reads the moves of a node or cluster with their proofs, newest first. The page token is the last claim of
// the previous page.
func (f *Fleet) ListMoves(ctx context.Context, parent string, p Page) (list []Move, next string, err error) {
	column := "m.cluster"
	if resource.Segment(parent, "nodes") != "" {
		column = "m.node"
	}
	list, err = state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]Move, error) {
		return readMoves(ctx, q, f.clock.Now(),
			column+` = ? AND (? = '' OR m.opened < (SELECT opened FROM moves WHERE claim = ?)) ORDER BY m.opened DESC LIMIT ?`,
			parent, p.Token, p.Token, p.size()+1)
	})
	if len(list) > p.size() {
		list = list[:p.size()]
		next = list[len(list)-1].Claim
	}
	return list, next, err
}

// GetMove reads one move by its claim.
func (f *Fleet) GetMove(ctx context.Context, claim string) (Move, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (Move, error) {
		ms, err := readMoves(ctx, q, f.clock.Now(), `m.claim = ?`, claim)
		if err == nil && len(ms) == 0 {
			err = fault.New(fault.NotFound, "no-move", "there is no move %.64q", claim)
		}
		if err != nil {
			return Move{}, err
		}
		return ms[0], nil
	})
}

func readMoves(ctx context.Context, q state.Querier, now time.Time, rest string, args ...any) ([]Move, error) {
	list, err := state.Collect(ctx, q, func(r state.Scanner) (m Move, err error) {
		var kind agentv1.MoveKind
		var outcome agentv1.MoveOutcome
		var opened, expires, closed, took int64
		var issued, before, after []byte
		if err := r.Scan(&m.Claim, &m.Node, &m.Incarnation, &m.Store, &kind, &m.Generation, &m.State, &outcome, &issued,
			&before, &after, &m.Detail, &took, &opened, &expires, &closed); err != nil {
			return m, err
		}
		m.Kind, m.Outcome, m.Before, m.After, m.Seconds = fleetdb.KindName(kind), fleetdb.OutcomeName(outcome), fleetdb.HexText(before), fleetdb.HexText(after), float64(took)/1000
		m.Opened, m.Expires, m.Closed = state.Time(opened), state.Time(expires), state.Time(closed)
		if m.State == fleetdb.MoveOpen && expires <= now.UnixMilli() {
			m.State = fleetdb.MoveLapsed
		}
		if len(issued) > 0 {
			m.Certificate = resource.Certificate(resource.Segment(m.Node, "tenants"), fleetdb.HexText(issued))
		}
		return m, nil
	}, `SELECT m.claim, m.node, m.incarnation, m.store, m.kind, m.generation, m.state, m.outcome, m.issued_sha256, m.before_sha256, m.after_sha256, m.detail, m.took_ms, m.opened_ms, m.expires_ms, m.closed_ms
		FROM moves m WHERE `+rest, args...)
	for i := range list {
		if err != nil {
			break
		}
		list[i].Proofs, err = proofViews(ctx, q, list[i].Claim)
	}
	return list, err
}

func proofViews(ctx context.Context, q state.Querier, claim string) ([]Proof, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (p Proof, err error) {
		var kind agentv1.PortKind
		var verdict agentv1.Verdict
		var leaf, served, anchor []byte
		var asked, deadline, ms int64
		err = r.Scan(&p.Task, &p.Prober, &kind, &p.Port.Address, &p.Port.Port, &verdict, &leaf, &served, &p.Millis,
			&p.Detail, &asked, &deadline, &ms, &p.Authority, &p.Asked, &anchor)
		p.Port.Kind, p.Verdict, p.Expected, p.Served = fleetdb.PortName(kind), fleetdb.VerdictName(verdict), fleetdb.HexText(leaf), fleetdb.HexText(served)
		p.Begun, p.Deadline, p.Time, p.Anchor = state.Time(asked), state.Time(deadline), state.Time(ms), fleetdb.HexText(anchor)
		return p, err
	}, `SELECT task, prober, kind, address, port, verdict, leaf_sha256, served_sha256, took_ms, detail, asked_ms, deadline_ms, time_ms, authority, asks, anchor_sha256 FROM proof_tasks WHERE claim = ? ORDER BY asked, task`, claim)
}

// Alarms reads the newest alarms, at most limit.
func (f *Fleet) Alarms(ctx context.Context, limit int) ([]Alarm, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]Alarm, error) {
		return state.Collect(ctx, q, func(r state.Scanner) (a Alarm, err error) {
			var ms int64
			err = r.Scan(&a.Revision, &a.Kind, &a.Resource, &a.Message, &ms)
			a.Time = state.Time(ms)
			return a, err
		}, `SELECT idx, kind, resource, message, time_ms FROM fleet_alarms ORDER BY idx DESC LIMIT ?`, limit)
	})
}

// size returns the page size, with its default and limit applied.
func (p Page) size() int {
	switch {
	case p.Size <= 0:
		return 100
	case p.Size > 1000:
		return 1000
	}
	return p.Size
}
