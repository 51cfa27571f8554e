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

// selfChecks show whether Cassandra does its job.
type selfChecks struct {
	history    selfcheck.History
	due, ended time.Time
	// inRow counts the checks that have followed each other closely.
	inRow       int
	datacenters map[netip.AddrPort]string
	// schema is the version that the node had at the last check.
	schema string
}

// selfCheckResult is the result of the last self-check.
type selfCheckResult struct {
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

func (hc *healthChecker) workedPath() string { return filepath.Join(hc.folder.Dir(), workedFile) }

func (hc *healthChecker) openSelfChecks() {
	hc.checks.due = hc.o.Clock.Now().Add(healthFirst / 2) // before the first health check, for which a plan waits

	data, err := os.ReadFile(hc.workedPath())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		hc.log.Warn("failed to read which self-checks have passed", "error", err)
	}
	hc.checks.history.Worked = strings.FieldsFunc(string(data), func(r rune) bool { return r == '\n' })
}

// askSelfCheck asks for a self-check soon.
func (sh *shared) askSelfCheck() {
	sh.isSelfCheckAsked.Store(true)
	sh.proofsAsked.send()
}

// selfCheckDue fires when the next self-check is due. It is nil if the agent makes none.
func (hc *healthChecker) selfCheckDue() <-chan time.Time {
	if !hc.o.Examine {
		return nil
	}
	return hc.o.Clock.After(hc.o.Clock.Until(hc.checks.due))
}

// checkSelf makes a self-check if one is due or was asked for.
func (hc *healthChecker) checkSelf(ctx context.Context) {
	c := &hc.checks
	if !hc.o.Examine {
		return
	}

	hc.mu.Lock()
	inst, up := hc.lastInst, hc.up
	pause := max(selfCheckEvery, time.Duration(len(hc.ring.view.GetMembers()))*selfCheckEach)
	hc.mu.Unlock()

	isCheckable := inst != nil && inst.Product == ""
	hasRestarted := isCheckable && up && !c.ended.IsZero() && inst.Process.ID != hc.checked.report.Process
	isWanted := (hc.isSelfCheckAsked.Load() || hasRestarted) && c.hasRested(hc.o.Clock.Now())
	if !isWanted && hc.o.Clock.Now().Before(c.due) {
		return
	}
	hc.isSelfCheckAsked.Store(false)
	c.noteStart(hc.o.Clock.Now())

	var report selfcheck.Report
	var findings, closed []cassandra.Finding
	if isCheckable {
		report, findings = hc.runSelfCheck(ctx, inst, up)
	}
	if isCheckable && up {
		closed = hc.tryPaths(ctx, inst)
	}
	if ctx.Err() != nil {
		return
	}

	isError := func(f cassandra.Finding) bool { return f.Severity == cassandra.Error }
	hasFailed := len(report.Lost(c.history.Worked)) > 0 || slices.ContainsFunc(findings, isError)
	if hasFailed || len(closed) > 0 {
		pause = max(pause/4, selfcheck.LostAfter)
	}
	c.ended = hc.o.Clock.Now()
	c.due = c.ended.Add(pause + time.Duration(hc.o.Jitter()*float64(pause)/10))

	hc.mu.Lock()
	hc.checked.report, hc.checked.findings = report, append(findings, closed...)
	hc.mu.Unlock()
	hc.poke()
}

func (hc *healthChecker) runSelfCheck(ctx context.Context, inst *cassandra.Instance, up bool) (selfcheck.Report, []cassandra.Finding) {
	report := selfcheck.Report{Time: hc.now()}
	if up {
		queries, clients := hc.tryQueries(ctx, inst) // first, because it learns the data centres
		report.Process, report.Clients = inst.Process.ID, clients
		report.Results = append(hc.tryRing(ctx, inst), queries...)
	}

	hc.lookUpReverseName(ctx, inst, report)
	report.Results = append(hc.tryHostNames(ctx, inst), report.Results...)
	findings := hostNameFindings(inst, report)
	if !up {
		return report, findings
	}

	history := &hc.checks.history
	before := history.Worked
	findings = append(findings, history.Add(report)...)
	if !slices.Equal(before, history.Worked) {
		if err := atomicfile.Replace(hc.workedPath(), []byte(strings.Join(history.Worked, "\n")), 0o600); err != nil {
			hc.log.Warn("failed to save which self-checks have passed", "error", err)
		}
	}
	return report, findings
}

func (hc *healthChecker) tryRing(ctx context.Context, inst *cassandra.Instance) []selfcheck.Result {
	jvm, ok := hc.o.Reloader.(reload.SchemaReader)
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
	hc.noteSchema(cmp.Or(versions[own], versions[netip.AddrPortFrom(own.Addr(), 0)]))
	return selfcheck.Ring{Versions: versions, Own: own, Datacenters: hc.peerDatacenters(inst)}.Results()
}

// noteSchema has the keyspaces read again once the node's schema has changed, because plans compute their outage from them.
func (hc *healthChecker) noteSchema(version string) {
	if version == "" || version == hc.checks.schema {
		return
	}

	if hc.checks.schema != "" {
		hc.healthAsked.send()
	}
	hc.checks.schema = version
}

// peerDatacenters returns the data centre of each peer. Without a login, the listed members count as one data centre.
func (hc *healthChecker) peerDatacenters(inst *cassandra.Instance) map[netip.AddrPort]string {
	if hc.checks.datacenters != nil {
		return hc.checks.datacenters
	}

	hc.mu.Lock()
	members := hc.ring.view.GetMembers()
	hc.mu.Unlock()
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
func (hc *healthChecker) tryQueries(ctx context.Context, inst *cassandra.Instance) (_ []selfcheck.Result, clients map[string]int) {
	if !inst.NativeTransport {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, healthFor)
	defer cancel()

	conn, err := hc.openCQL(ctx, inst)
	if err != nil {
		return hc.failedLogin(err), nil
	}
	defer conn.Close()

	if peers, here, err := survey.Datacenters(ctx, conn); err == nil {
		hc.mu.Lock()
		hc.checks.datacenters, hc.checked.membersHere = peers, here
		hc.mu.Unlock()
	}

	results := []selfcheck.Result{{Name: selfcheck.Login}}
	seen, err := survey.Clients(ctx, conn, nil)
	isOperatorsRole := hc.o.Instance.CQL.Username != "" || hc.lent != nil
	switch {
	case err == nil:
		return append(results, selfcheck.Result{Name: selfcheck.Query}), countDrivers(seen)
	case isOperatorsRole && cql.NotGranted(err): // the query is not a permitted one
		return results, nil
	}
	return append(results, selfcheck.Result{Name: selfcheck.Query, Failure: "Cassandra fails a query: " + fault.From(err).Error()}), nil
}

// failedLogin returns no result if the agent has no login to try.
func (hc *healthChecker) failedLogin(err error) []selfcheck.Result {
	if fault.HasReason(err, "cql-no-login") {
		err = hc.ringLogin.failure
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

// selfCheckFindings holds only for the process that was checked, except for the host names. The caller holds mu.
func (n *Node) selfCheckFindings() (out []*agentv1.Finding) {
	isCurrent := n.up && n.checked.report.Process == n.inst.Process.ID
	for _, f := range n.checked.findings {
		if isCurrent || f.Code == nameNotCertified {
			out = append(out, f.Proto())
		}
	}
	return out
}
