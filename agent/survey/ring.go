package survey

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// DefaultTable is the table that probes read. It is small and exists in every release. The operator sets its
// replication.
const DefaultTable = "system_distributed.view_build_status"

// readFor is how long one read of a range may take.
const readFor = 4 * time.Second

const (
	murmur3     = "Murmur3Partitioner"
	maxSingle   = 50
	maxKeyspace = 5000
)

func addressText(b []byte) string {
	a, ok := netip.AddrFromSlice(b)
	if !ok {
		return ""
	}
	return a.Unmap().String()
}

// table is what is read: its partition key, and how its keyspace is replicated.
type table struct {
	keyspace, name string
	key            []string
	replication    replication
}

func (t table) String() string { return t.keyspace + "." + t.name }

// Ring probes one token of each of the next members. It describes failed probes in the facts. It returns an error only
// if the connection fails or the ring's metadata cannot be read.
func Ring(ctx context.Context, r Reader, tableName string) (*agentv1.HealthFacts, error) {
	f := &agentv1.HealthFacts{}
	ms, partitioner, err := membersOf(ctx, r)
	if err != nil {
		return nil, err
	}
	keyspaces, isCut, err := r.Query(ctx, `SELECT keyspace_name, replication FROM system_schema.keyspaces`, cql.One, maxKeyspace)
	if err != nil {
		return nil, unread(err, "system_schema.keyspaces")
	}
	f.SingleReplica, f.Keyspaces = singleReplica(keyspaces), keyspacesOf(keyspaces, isCut)
	if !strings.HasSuffix(partitioner, murmur3) {
		f.Reason, f.Unprobed = "partitioner", fmt.Sprintf("ranges of %.100s are not read", partitioner)
		return f, nil
	}
	t, err := describe(ctx, r, cmp.Or(tableName, DefaultTable), keyspaces)
	if err != nil {
		return nil, err
	}
	q, err := questionsOf(ctx, ms, t.replication)
	if err != nil {
		return nil, err
	}
	refused := ""
	for _, m := range ms.next() {
		p, why, err := probe(ctx, r, t, q, m)
		if err != nil {
			return nil, err
		}
		f.Probes, refused = append(f.Probes, p), cmp.Or(refused, why)
	}
	switch why := cmp.Or(q.silent(), refused); {
	case notGranted(f.Probes):
		f.Probes = nil
		f.Reason, f.Unprobed = "cql-not-granted", fmt.Sprintf("the role may not read %s: GRANT SELECT ON %s TO it", t, t)
	case why != "" && len(f.Probes) > 0 && !slices.ContainsFunc(f.Probes, func(p *agentv1.RangeProbe) bool { return len(p.Answers) > 0 }):
		f.Reason, f.Unprobed = "not-answerable", clip.Bytes(fmt.Sprintf("ranges of %s are not read: %s", t, why), 1000)
	}
	return f, nil
}

// singleReplica are keyspaces with one replica in some data centre. Pure.
func singleReplica(rows []cql.Row) (out []string) {
	for _, r := range rows {
		how := replicationOf(r.Map("replication"))
		if how.class != topology.Simple && how.class != topology.NetworkTopology {
			continue
		}
		for _, n := range how.factors {
			if n == 1 {
				out = append(out, clip.Bytes(r.Text("keyspace_name"), 64))
				break
			}
		}
	}
	slices.Sort(out)
	return out[:min(len(out), maxSingle)]
}

func describe(ctx context.Context, r Reader, name string, keyspaces []cql.Row) (table, error) {
	t := table{}
	t.keyspace, t.name, _ = strings.Cut(name, ".")
	for _, k := range keyspaces {
		if k.Text("keyspace_name") == t.keyspace {
			t.replication = replicationOf(k.Map("replication"))
		}
	}
	rows, _, err := r.Query(ctx,
		fmt.Sprintf(`SELECT column_name, kind, position FROM system_schema.columns WHERE keyspace_name = '%s' AND table_name = '%s'`,
			t.keyspace, t.name), cql.One, 1000)
	if err != nil {
		return t, unread(err, "system_schema.columns")
	}
	slices.SortFunc(rows, func(a, b cql.Row) int { return cmp.Compare(a.Int("position"), b.Int("position")) })
	for _, x := range rows {
		if x.Text("kind") == "partition_key" {
			t.key = append(t.key, `"`+strings.ReplaceAll(x.Text("column_name"), `"`, `""`)+`"`)
		}
	}
	if len(t.key) == 0 {
		return t, fault.New(fault.Invalid, "cql-no-table", "there is no table %s to read ranges of", t).
			Do("correct cql.table in agent.yaml")
	}
	return t, nil
}

// probe reads one token of a range that m holds a replica of. refused is set if Cassandra rejects the statement itself.
// For example, a guardrail that forbids a level shows nothing about the ring.
func probe(ctx context.Context, r Reader, t table, q questions, m *member) (p *agentv1.RangeProbe, refused string, err error) {
	p = &agentv1.RangeProbe{HostId: m.hostID, Address: m.peer.AsSlice(), Table: t.String()}
	token, levels, err := q.of(ctx, m)
	if err != nil {
		return nil, "", err
	}
	p.Token = token
	late := false
	for _, level := range levels {
		if late && level == cql.All {
			break // ALL is only informational, and the check must finish in time
		}
		err := readOne(ctx, r, t.read(token), level)
		if err != nil && !cql.Answered(err) && (!errors.Is(err, cql.ErrLate) || ctx.Err() != nil) {
			return nil, "", unread(err, t.String())
		}
		if misasked(err) {
			refused = fmt.Sprintf("a read at %s is refused: %s", level, err)
			continue
		}
		late = late || errors.Is(err, cql.ErrLate)
		p.Answers = append(p.Answers, answerOf(level, err))
	}
	return p, refused, nil
}

func answerOf(level cql.Consistency, err error) *agentv1.ProbeAnswer {
	a := &agentv1.ProbeAnswer{Consistency: level.String(), Ok: err == nil}
	switch {
	case err == nil:
	case errors.Is(err, cql.ErrLate):
		a.Error = "no answer within " + readFor.String()
	case cql.NotGranted(err):
		a.Error = notGrantedText
	default:
		a.Error = clip.Bytes(err.Error(), 512)
	}
	return a
}

// misasked reports whether Cassandra rejects the statement itself, as it would on a healthy ring
// (native_protocol_v4.spec, section 9: codes from 0x2000).
func misasked(err error) bool {
	var e *cql.Error
	return errors.As(err, &e) && e.Code >= 0x2000 && !cql.NotGranted(err)
}

// readOne runs one read with a timeout below the coordinator's own (10 s). A member that has just died delays every
// read.
func readOne(ctx context.Context, r Reader, statement string, level cql.Consistency) error {
	ctx, cancel := context.WithTimeout(ctx, readFor)
	defer cancel()
	_, _, err := r.Query(ctx, statement, level, 1)
	return err
}

const notGrantedText = "not granted"

func notGranted(ps []*agentv1.RangeProbe) bool {
	for _, p := range ps {
		for _, a := range p.Answers {
			if a.Error == notGrantedText {
				return true
			}
		}
	}
	return false
}

// read is a SELECT of at most one row of one token.
func (t table) read(token int64) string {
	key := strings.Join(t.key, ", ")
	return fmt.Sprintf(`SELECT %s FROM "%s"."%s" WHERE token(%s) > %d AND token(%s) <= %d LIMIT 1`, t.key[0], t.keyspace,
		t.name, key, token-1, key, token)
}
