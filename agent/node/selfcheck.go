package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/reload"
	"github.com/cassandra-security-manager/csm/agent/selfcheck"
	"github.com/cassandra-security-manager/csm/agent/survey"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

const (
	// A self-check sends a message to each member. So a large ring waits selfCheckEach for each member instead of selfCheckEvery.
	selfCheckEvery, selfCheckEach = 2 * time.Minute, 3 * time.Second
	// A restart gets quickChecks self-checks without delay, which is all that a sound node needs. Further ones are selfCheckPause apart.
	quickChecks, selfCheckPause = 3, 2 * time.Second
	// workedFile, in the state folder, has a line for each check that has passed at some time.
	workedFile = "checks-passed"
)

// selfChecks show whether Cassandra does its job. They need the agent's login, so the health goroutine makes them.
type selfChecks struct {
	history    selfcheck.History
	due, ended time.Time
	// inRow counts the checks that have followed each other closely.
	inRow       int
	datacenters map[netip.AddrPort]string
	asked       atomic.Bool
	// schema is the version that the node had at the last check.
	schema string

	// Node.mu guards these.
	report   selfcheck.Report
	findings []cassandra.Finding
	// membersHere is the size of the node's data centre, or 0.
	membersHere int
	reverse     reverseName
}

func (c *selfChecks) hasRested(now time.Time) bool {
	return c.inRow < quickChecks || now.Sub(c.ended) >= selfCheckPause
}

func (c *selfChecks) noteStart(now time.Time) {
	if now.Sub(c.ended) > 2*selfCheckPause {
		c.inRow = 0
	}
	c.inRow++
}

func (n *Node) workedPath() string { return filepath.Join(n.folder.Dir(), workedFile) }

func (n *Node) openSelfChecks() {
	n.checks.due = n.o.Clock.Now().Add(healthFirst / 2) // before the first health check, for which a plan waits

	data, err := os.ReadFile(n.workedPath())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.log.Warn("failed to read which self-checks have passed", "error", err)
	}
	n.checks.history.Worked = strings.FieldsFunc(string(data), func(r rune) bool { return r == '\n' })
}

// askSelfCheck asks for a self-check soon. Any goroutine may call it.
func (n *Node) askSelfCheck() {
	n.checks.asked.Store(true)
	n.protections.wake()
}

// selfCheckDue fires when the next self-check is due. It is nil if the agent makes none.
func (n *Node) selfCheckDue() <-chan time.Time {
	if !n.o.Examine {
		return nil
	}
	return n.o.Clock.After(n.o.Clock.Until(n.checks.due))
}

// checkSelf makes a self-check if one is due or was asked for.
func (n *Node) checkSelf(ctx context.Context) {
	c := &n.checks
	if !n.o.Examine {
		return
	}

	n.mu.Lock()
	inst, up := n.ownCert, n.up
	pause := max(selfCheckEvery, time.Duration(len(n.ring.view.GetMembers()))*selfCheckEach)
	n.mu.Unlock()

	isCheckable := inst != nil && inst.Product == ""
	hasRestarted := isCheckable && up && !c.ended.IsZero() && inst.Process.ID != c.report.Process
	isWanted := (c.asked.Load() || hasRestarted) && c.hasRested(n.o.Clock.Now())
	if !isWanted && n.o.Clock.Now().Before(c.due) {
		return
	}
	c.asked.Store(false)
	c.noteStart(n.o.Clock.Now())

	var report selfcheck.Report
	var findings, closed []cassandra.Finding
	if isCheckable {
		report, findings = n.runSelfCheck(ctx, inst, up)
	}
	if isCheckable && up {
		closed = n.tryPaths(ctx, inst)
	}
	if ctx.Err() != nil {
		return
	}

	isError := func(f cassandra.Finding) bool { return f.Severity == cassandra.Error }
	hasFailed := len(report.Lost(c.history.Worked)) > 0 || slices.ContainsFunc(findings, isError)
	if hasFailed || len(closed) > 0 {
		pause = max(pause/4, selfcheck.LostAfter)
	}
	c.ended = n.o.Clock.Now()
	c.due = c.ended.Add(pause + time.Duration(n.o.Jitter()*float64(pause)/10))

	n.mu.Lock()
	c.report, c.findings = report, append(findings, closed...)
	n.mu.Unlock()
	n.poke()
}

func (n *Node) runSelfCheck(ctx context.Context, inst *cassandra.Instance, up bool) (selfcheck.Report, []cassandra.Finding) {
	report := selfcheck.Report{Time: n.now()}
	if up {
		queries, clients := n.tryQueries(ctx, inst) // first, because it learns the data centres
		report.Process, report.Clients = inst.Process.ID, clients
		report.Results = append(n.tryRing(ctx, inst), queries...)
	}

	n.lookUpReverseName(ctx, inst, report)
	report.Results = append(n.tryHostNames(ctx, inst), report.Results...)
	findings := hostNameFindings(inst, report)
	if !up {
		return report, findings
	}

	history := &n.checks.history
	before := history.Worked
	findings = append(findings, history.Add(report)...)
	if !slices.Equal(before, history.Worked) {
		if err := atomicfile.Replace(n.workedPath(), []byte(strings.Join(history.Worked, "\n")), 0o600); err != nil {
			n.log.Warn("failed to save which self-checks have passed", "error", err)
		}
	}
	return report, findings
}

func (n *Node) tryRing(ctx context.Context, inst *cassandra.Instance) []selfcheck.Result {
	jvm, ok := n.o.Reloader.(reload.SchemaReader)
	if !ok {
		return nil
	}

	out, err := jvm.SchemaVersions(ctx)
	if err != nil {
		return selfcheck.UntriedRing(err)
	}
	versions, err := cassandra.ParseSchemaVersions(out)
	if err != nil {
		return selfcheck.UntriedRing(err)
	}

	own := netip.AddrPortFrom(inst.Broadcast, inst.StoragePort)
	n.noteSchema(cmp.Or(versions[own], versions[netip.AddrPortFrom(own.Addr(), 0)]))
	return selfcheck.Ring{Versions: versions, Own: own, Datacenters: n.peerDatacenters(inst)}.Results()
}

// noteSchema has the keyspaces read again once the node's schema has changed, because plans compute their outage from them.
func (n *Node) noteSchema(version string) {
	if version == "" || version == n.checks.schema {
		return
	}

	if n.checks.schema != "" {
		n.healthSoon()
	}
	n.checks.schema = version
}

// peerDatacenters returns the data centre of each peer. Without a login, the listed members count as one data centre.
func (n *Node) peerDatacenters(inst *cassandra.Instance) map[netip.AddrPort]string {
	if n.checks.datacenters != nil {
		return n.checks.datacenters
	}

	n.mu.Lock()
	members := n.ring.view.GetMembers()
	n.mu.Unlock()
	if len(members) == 0 {
		return nil
	}

	peers := map[netip.AddrPort]string{}
	for _, member := range members {
		peers[inst.AddressOf(member)] = ""
	}
	return peers
}

// tryQueries logs in and lists the clients. That table needs a permission, which Cassandra reads from system_auth.
func (n *Node) tryQueries(ctx context.Context, inst *cassandra.Instance) (_ []selfcheck.Result, clients map[string]int) {
	if !inst.NativeTransport {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, healthFor)
	defer cancel()

	conn, err := n.openCQL(ctx, inst)
	if err != nil {
		return n.failedLogin(err), nil
	}
	defer conn.Close()

	if peers, here, err := survey.Datacenters(ctx, conn); err == nil {
		n.mu.Lock()
		n.checks.datacenters, n.checks.membersHere = peers, here
		n.mu.Unlock()
	}

	results := []selfcheck.Result{{Name: selfcheck.Login}}
	seen, err := survey.Clients(ctx, conn, nil)
	isOperatorsRole := n.o.Instance.CQL.Username != "" || n.lent != nil
	switch {
	case err == nil:
		return append(results, selfcheck.Result{Name: selfcheck.Query}), countDrivers(seen)
	case isOperatorsRole && cql.NotGranted(err): // the query is not a permitted one
		return results, nil
	}
	return append(results, selfcheck.Result{Name: selfcheck.Query, Failure: "Cassandra fails a query: " + fault.From(err).Error()}), nil
}

// failedLogin returns no result if the agent has no login to try.
func (n *Node) failedLogin(err error) []selfcheck.Result {
	if fault.HasReason(err, "cql-no-login") {
		err = n.ringLogin.failure
	}
	if err == nil || fault.HasReason(err, "cql-off") {
		return nil
	}

	result := selfcheck.Result{Name: selfcheck.Login, Failure: "Cassandra fails a login: " + fault.From(err).Error()}
	switch fault.From(err).Reason {
	case "cql-login-refused":
		result.Refused = true
	case "cql-unreachable", "cql-tls", "cql-protocol", "cql-failed", "cql-not-granted":
	default:
		result.Failure, result.Untried = "the agent cannot get its login: "+fault.From(err).Error(), true
	}
	return []selfcheck.Result{result}
}

// countDrivers leaves out the controllers. It counts clients that send no name, because older drivers do not.
func countDrivers(clients *agentv1.ClientFacts) map[string]int {
	counts := map[string]int{}
	for _, c := range clients.Seen {
		address, _ := netip.AddrFromSlice(c.Address)
		if c.Driver != cql.ControllerDriverName {
			counts[fmt.Sprintf("%s (%.40s)", address.Unmap(), cmp.Or(c.Driver, "unnamed driver"))] += int(c.Connections)
		}
	}
	return counts
}

// selfCheckFindings holds only for the process that was checked, except for the host names. The caller holds n.mu.
func (n *Node) selfCheckFindings() (out []*agentv1.Finding) {
	isCurrent := n.up && n.checks.report.Process == n.inst.Process.ID
	for _, f := range n.checks.findings {
		if isCurrent || f.Code == nameNotCertified {
			out = append(out, f.Proto())
		}
	}
	return out
}
