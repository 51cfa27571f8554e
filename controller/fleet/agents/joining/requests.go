package joining

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// States of a join request. An approved request becomes "joined" when the agent returns for its identity.
const (
	requestPending  = "pending"
	requestApproved = "approved"
	requestDenied   = "denied"
	requestJoined   = "joined"
)

const (
	// maxPending bounds the queue of one cluster.
	maxPending = 500
	// ApprovalTTL is how long an approval stays valid. PendingTTL is how long a request is kept after its agent's last
	// attempt.
	ApprovalTTL = 24 * time.Hour
	PendingTTL  = 7 * 24 * time.Hour
)

// JoinRequest is a join that needs an operator's decision.
type JoinRequest struct {
	Name         string          `json:"name"`
	Cluster      string          `json:"cluster"`
	Node         string          `json:"node" doc:"full name that the node would get"`
	Method       string          `json:"method"`
	State        string          `json:"state" enum:"pending,approved,denied,joined,expired"`
	Doubts       []string        `json:"doubts" doc:"why the rule does not cover it"`
	Names        nodenames.Names `json:"names" doc:"names it asks for"`
	Attested     nodenames.Names `json:"attested" doc:"names that the certificate in use carries"`
	Anchor       string          `json:"anchor,omitempty" doc:"external anchor that its certificate chains to; none for a token"`
	Token        string          `json:"token,omitempty" doc:"join token that it came with"`
	Key          string          `json:"keySha256" doc:"new key of the agent (SubjectPublicKeyInfo); csm-agent status shows it"`
	CassandraKey string          `json:"cassandraKeySha256,omitempty" doc:"key that Cassandra uses today (SubjectPublicKeyInfo), where its possession is the evidence"`
	Peer         string          `json:"peer" doc:"address that asked"`
	Ring         string          `json:"ring" doc:"cluster_name of its cassandra.yaml"`
	HostID       string          `json:"hostId,omitempty"`
	Listen       string          `json:"listenAddress,omitempty"`
	Decider      string          `json:"decider,omitempty"`
	Reason       string          `json:"reason,omitempty"`
	Created      time.Time       `json:"createTime"`
	Seen         time.Time       `json:"seenTime" doc:"last attempt that was recorded"`
	Decided      time.Time       `json:"decideTime,omitzero"`
	Revision     uint64          `json:"revision"`
}

// requestRow is a request as Apply reads it.
type requestRow struct {
	name, method, cluster, node, anchor, token, names, state, decider, reason, doubts string
	cassandraKey                                                                      []byte
	decided, seen                                                                     int64
}

// A joinAttempt is a join of either method, in the form that the queue stores. names and attested are encoded by
// Names.Column. id is the ID for the request, if a new one is created.
type joinAttempt struct {
	method, cluster, node, anchor, token, names, attested, peer, id string
	key, cassandraKey, instance                                     []byte
}

func possessionAttempt(c *clusterv1.JoinByPossession) (x joinAttempt, err error) {
	x = joinAttempt{method: MethodPossession, cluster: c.Cluster, node: c.Cluster + "/nodes/" + c.Node, anchor: c.Anchor,
		key: c.KeySha256, cassandraKey: c.CassandraKeySha256,
		peer: c.Peer, instance: c.Instance, id: c.Id}
	if x.names, err = nodenames.FromWire(c.Names).Column(); err != nil {
		return x, err
	}
	x.attested, err = nodenames.FromWire(c.Attested).Column()
	return x, err
}

const requestColumns = `SELECT name, method, cluster, node, anchor, token, names, state, decider, reason, doubts, cassandra_key_sha256, decided_ms, seen_ms FROM join_requests`

func scanRequest(r *sql.Row) (x requestRow, ok bool, err error) {
	ok, err = state.Found(r.Scan(&x.name, &x.method, &x.cluster, &x.node, &x.anchor, &x.token, &x.names, &x.state,
		&x.decider, &x.reason, &x.doubts, &x.cassandraKey, &x.decided, &x.seen))
	return x, ok, err
}

func requestOfKey(ctx context.Context, q state.Querier, key []byte) (requestRow, bool, error) {
	return scanRequest(q.QueryRowContext(ctx, requestColumns+` WHERE key_sha256 = ?`, key))
}

// matchesAttempt reports whether the agent still asks for what the request records.
func (r requestRow) matchesAttempt(x joinAttempt) bool {
	return r.method == x.method && r.cluster == x.cluster && r.node == x.node && r.anchor == x.anchor && r.token == x.token &&
		r.names == x.names && bytes.Equal(r.cassandraKey, x.cassandraKey)
}

// approves reports whether an unexpired approval covers exactly this join.
func (r requestRow) approves(x joinAttempt, now time.Time) bool {
	return r.state == requestApproved && r.matchesAttempt(x) && now.UnixMilli() < r.decided+ApprovalTTL.Milliseconds()
}

func (r requestRow) errDenied() error {
	return fault.New(fault.Refused, "join-denied", "%s denied this join at %s: %s", r.decider,
		state.Time(r.decided).Format(time.RFC3339), r.reason).
		Do("ask them; to ask anew, remove the agent's state folder, so that it makes a new key")
}

func (r requestRow) errPending(why []string) error {
	return fault.New(fault.Unavailable, "approval-pending", "a person must approve this join (request %s): %s",
		resource.Last(r.name), strings.Join(clipped(why, 4), "; ")).
		Do("`csm node join-request get %s`, then `csm node approve %s`; the agent asks again by itself", resource.Last(r.name),
			resource.Short(r.node))
}

func clipped(all []string, n int) []string {
	if len(all) > n {
		return append(append([]string{}, all[:n]...), "and more")
	}
	return all
}

// stillPending returns the answer to a retry that would change nothing, or nil if a command is needed. doubts computes
// the current doubts.
func stillPending(ctx context.Context, q state.Querier, x joinAttempt, now time.Time, doubts func() ([]string, error)) (error, error) {
	r, ok, err := requestOfKey(ctx, q, x.key)
	if err != nil || !ok || !r.matchesAttempt(x) {
		return nil, err
	}
	if r.state == requestDenied {
		return r.errDenied(), nil
	}
	// Record an attempt once a day, so that the request is not deleted while its agent still retries.
	if r.state != requestPending || now.Sub(state.Time(r.seen)) > 24*time.Hour {
		return nil, nil
	}
	why, err := doubts()
	if err != nil {
		return nil, err
	}
	if encoded, err := json.Marshal(why); err != nil || string(encoded) != r.doubts {
		return nil, err
	}
	return r.errPending(why), nil
}

// queueRequest stores the request for an operator. The refusal is part of the reply, so that the request is committed.
func queueRequest(a *state.Apply, x joinAttempt, held requestRow, why []string) (*clusterv1.JoinNodeReply, error) {
	encoded, err := json.Marshal(why)
	if err != nil {
		return nil, err
	}
	now := a.Now.UnixMilli()
	r := requestRow{name: held.name, node: x.node}
	if r.name == "" {
		r.name = resource.JoinRequest(resource.Segment(x.cluster, "tenants"), x.id)
		if err := makeRoom(a, x.cluster, a.SteadyNow().UnixMilli()); err != nil {
			return nil, err
		}
	}
	if _, err := a.Exec(`INSERT INTO join_requests (name, method, cluster, node, key_sha256, cassandra_key_sha256, anchor, token, names, attested, doubts, peer, instance, state, decider, reason, created_ms, seen_ms, decided_ms, revision)
		VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?,?,'','',?,?,0,?) ON CONFLICT (name) DO UPDATE SET method = excluded.method, cluster = excluded.cluster, node = excluded.node, cassandra_key_sha256 = excluded.cassandra_key_sha256,
		anchor = excluded.anchor, token = excluded.token, names = excluded.names, attested = excluded.attested, doubts = excluded.doubts, peer = excluded.peer, instance = excluded.instance,
		state = excluded.state, decider = '', reason = '', seen_ms = excluded.seen_ms, decided_ms = 0, revision = excluded.revision`,
		r.name, x.method, x.cluster, x.node, x.key, x.cassandraKey, x.anchor, x.token, x.names, x.attested, string(encoded),
		x.peer, x.instance, requestPending, now, now, a.Index); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, r.name)

	refused := fault.From(r.errPending(why))
	if !a.InForce(state.Release13) { // the reply is stored
		refused = refused.Do("`csm request get %s`, then `csm node approve %s`; the agent asks again by itself", resource.Last(r.name),
			resource.Short(r.node))
	}
	return &clusterv1.JoinNodeReply{Refused: state.EncodeFault(refused)}, nil
}

// makeRoom deletes up to ten abandoned or old requests, and refuses a new one if the cluster's queue is full.
func makeRoom(a *state.Apply, cluster string, now int64) error {
	if _, err := a.Exec(`DELETE FROM join_requests WHERE name IN (SELECT name FROM join_requests WHERE cluster = ? AND (state = ? AND seen_ms < ? OR state <> ? AND decided_ms < ?) ORDER BY seen_ms, name LIMIT 10)`,
		cluster, requestPending, now-PendingTTL.Milliseconds(), requestPending, now-fleetdb.HistoryKept.Milliseconds()); err != nil {
		return err
	}
	var n int
	if err := a.QueryRow(`SELECT count(*) FROM join_requests WHERE cluster = ? AND state = ?`, cluster, requestPending).
		Scan(&n); err != nil {
		return err
	}
	if n >= maxPending {
		return fault.New(fault.Exhausted, "queue-full", "%d joins of %s wait for a decision", n, resource.Short(cluster)).
			Do("decide them: `csm node join-request list`")
	}
	return nil
}

// closeRequest marks the request of an agent as joined.
func closeRequest(a *state.Apply, key []byte) error {
	r, ok, err := requestOfKey(a.Context(), a.Querier(), key)
	if err != nil || !ok {
		return err
	}
	a.Touch(state.Updated, r.name)
	_, err = a.Exec(`UPDATE join_requests SET state = ?, revision = ?, decided_ms = CASE WHEN decided_ms = 0 THEN ? ELSE decided_ms END WHERE name = ?`,
		requestJoined, a.Index, a.Now.UnixMilli(), r.name)
	return err
}

// DecideJoin approves or denies a request. If two operators decide at once, the second gets an error that names the
// first decision.
func (j *Joining) DecideJoin(ctx context.Context, name string, approve bool, reason, actor string) (JoinRequest, error) {
	if !approve && reason == "" {
		return JoinRequest{}, fault.New(fault.Invalid, "no-reason", "give a reason").Do("add --reason")
	}
	if _, err := j.propose(ctx, name, actor, reason,
		&clusterv1.DecideJoinRequest{Name: name, Approve: approve, Reason: reason}); err != nil {
		return JoinRequest{}, err
	}
	return j.GetJoinRequest(ctx, name)
}

func applyDecideJoinRequest(a *state.Apply, c *clusterv1.DecideJoinRequest) (*clusterv1.Empty, error) {
	r, ok, err := scanRequest(a.QueryRow(requestColumns+` WHERE name = ?`, c.Name))
	switch {
	case err != nil:
		return nil, err
	case !ok:
		return nil, errNoRequest(c.Name)
	case r.state != requestPending:
		e := fault.New(fault.Conflict, "request-decided", "this join was %s by %s at %s", r.state, r.decider,
			state.Time(r.decided).Format(time.RFC3339))
		if r.decider == "" {
			e = fault.New(fault.Conflict, "request-decided", "this node has joined at %s: the rule covered it meanwhile",
				state.Time(r.decided).Format(time.RFC3339))
		}
		return nil, e.Do("see `csm node join-request get %s`; to undo an approval, remove the node: `csm node remove %s`",
			resource.Last(r.name), resource.Short(r.node))
	}
	to := requestDenied
	if c.Approve {
		to = requestApproved
	}
	if _, err := a.Exec(`UPDATE join_requests SET state = ?, decider = ?, reason = ?, decided_ms = ?, revision = ? WHERE name = ?`,
		to, a.Envelope.GetActor(), c.Reason, a.Now.UnixMilli(), a.Index, c.Name); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, c.Name)
	return &clusterv1.Empty{}, nil
}

func errNoRequest(name string) error {
	return fault.New(fault.NotFound, "no-request", "there is no request %.200q", name).Do("see `csm node join-request list`")
}

// GetJoinRequest reads one request.
func (j *Joining) GetJoinRequest(ctx context.Context, name string) (JoinRequest, error) {
	list, err := j.readJoinRequests(ctx, `name = ?`, name)
	if err == nil && len(list) == 0 {
		err = errNoRequest(name)
	}
	if err != nil {
		return JoinRequest{}, err
	}
	return list[0], nil
}

// ListJoinRequests reads the requests of a tenant ("-" for all), by name.
func (j *Joining) ListJoinRequests(ctx context.Context, tenant string) ([]JoinRequest, error) {
	p := resource.Tenant(tenant) + "/"
	if tenant == "-" {
		p = "tenants/"
	}
	return j.readJoinRequests(ctx, `substr(name, 1, length(?1)) = ?1`, p)
}

func (j *Joining) readJoinRequests(ctx context.Context, where string, args ...any) ([]JoinRequest, error) {
	now := j.clock.Now()
	return state.Read(ctx, j.read, func(ctx context.Context, q state.Querier) ([]JoinRequest, error) {
		return state.Collect(ctx, q, func(r state.Scanner) (j JoinRequest, err error) {
			var names, attested, why string
			var key, cassandraKey, instance []byte
			var created, seen, decided int64
			if err := r.Scan(&j.Name, &j.Method, &j.Cluster, &j.Node, &key, &cassandraKey, &j.Anchor, &j.Token, &names,
				&attested, &why, &j.Peer, &instance, &j.State, &j.Decider, &j.Reason, &created, &seen, &decided, &j.Revision); err != nil {
				return j, err
			}
			j.Key, j.CassandraKey = hex.EncodeToString(key), hex.EncodeToString(cassandraKey)
			j.Created, j.Seen, j.Decided = state.Time(created), state.Time(seen), state.Time(decided)
			if j.State == requestApproved && !now.Before(j.Decided.Add(ApprovalTTL)) {
				j.State = "expired"
			}
			if j.Names, err = nodenames.FromColumn(names); err != nil {
				return j, err
			}
			if j.Attested, err = nodenames.FromColumn(attested); err != nil {
				return j, err
			}
			if err := json.Unmarshal([]byte(why), &j.Doubts); err != nil {
				return j, fault.Wrap(err, fault.Internal, "bad-row", "the doubts of %s cannot be read", j.Name)
			}
			var facts agentv1.InstanceFacts
			if err := proto.Unmarshal(instance, &facts); err != nil {
				return j, fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", j.Name)
			}
			j.Ring, j.HostID, j.Listen = facts.ClusterName, facts.HostId, facts.ListenAddress
			return j, nil
		}, `SELECT name, method, cluster, node, key_sha256, cassandra_key_sha256, anchor, token, names, attested, doubts, peer, instance, state, decider, reason, created_ms, seen_ms, decided_ms, revision
			FROM join_requests WHERE `+where+` ORDER BY name`, args...)
	})
}
