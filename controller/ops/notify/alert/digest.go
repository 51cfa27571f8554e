package alert

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// Digested is the event that tells people of compliance findings. It never pages, because a finding is no outage.
var Digested = events.Type{Name: "finding.digest", Severity: events.Medium,
	Doc: "The compliance findings of a tenant that are new since its last digest, at most once a day."}

const digestTable = `
CREATE TABLE finding_digests (tenant TEXT NOT NULL PRIMARY KEY, until_ms INTEGER NOT NULL) STRICT;`

func applyDigest(a *state.Apply, c *clusterv1.RecordFindingDigest) error {
	a.Routine()
	// The condition keeps two leaders from sending the same digest.
	changed, err := state.Affected(a.Exec(`INSERT INTO finding_digests VALUES (?1, ?2)
		ON CONFLICT (tenant) DO UPDATE SET until_ms = ?2 WHERE until_ms <= ?2 - ?3`, c.Tenant, c.UntilMs, day.Milliseconds()))
	if changed > 0 {
		e := Digested.On(resource.Tenant(c.Tenant)+"/findings").With(DetailItems, strings.Join(c.Items, "\n"))
		e.Message = c.Summary
		a.Record(e.With(DetailRemedy, "csm compliance finding list -T "+c.Tenant))
	}
	return err
}

// RecordDigests records a digest for each tenant that has new open findings and has had none for a day. A finding whose exception
// has expired is new again.
func RecordDigests(ctx context.Context, store state.Viewer, log state.Log, now time.Time) error {
	until := now.Add(-time.Minute) // findings that are being written belong to the next digest
	type rule struct {
		tenant, worst         string
		risk, count, unlisted int
	}
	rules, err := state.Select(ctx, store, func(row state.Scanner) (r rule, err error) {
		err = row.Scan(&r.tenant, &r.worst, &r.risk, &r.count, &r.unlisted)
		return r, err
	}, `SELECT tenant, name, max(risk), count(*), coalesce((SELECT CAST(r.body AS TEXT) ->> 'unlisted' FROM compliance_results r
			WHERE r.tenant = f.tenant AND r.key = 'rule/' || f.rule), 0)
		FROM compliance_findings f LEFT JOIN finding_digests d USING (tenant)
		WHERE coalesce(d.until_ms, 0) <= ?1 - ?2 AND max(create_ms, accepted_until_ms) BETWEEN coalesce(d.until_ms, 0) + 1 AND ?1
		GROUP BY tenant, rule ORDER BY 3 DESC, rule`, until.UnixMilli(), day.Milliseconds())
	if err != nil {
		return err
	}
	lines, totals, unlisted := map[string][]member{}, map[string]int{}, map[string]int{}
	for _, r := range rules {
		f, err := state.Read(ctx, store, func(ctx context.Context, q state.Querier) (compliance.RiskFinding, error) {
			return compliance.ReadFinding(ctx, q, r.worst, now)
		})
		if err != nil {
			return err
		}
		line := fit(fmt.Sprintf("%s risk: %s: %s", compliance.LevelOf(r.risk), f.Problem, f.Label), 280)
		line += few.AndMore(r.count - 1)
		if unlisted[r.tenant] += r.unlisted; r.unlisted > 0 {
			line += fmt.Sprintf(", besides %d that are not listed", r.unlisted)
		}
		lines[r.tenant], totals[r.tenant] = append(lines[r.tenant], member{item: line}), totals[r.tenant]+r.count
	}
	for _, tenant := range slices.Sorted(maps.Keys(lines)) {
		c := &clusterv1.RecordFindingDigest{Tenant: tenant, UntilMs: until.UnixMilli(), Items: items(lines[tenant]),
			Summary: fmt.Sprintf("tenant %s: new compliance findings: %d", tenant, totals[tenant])}
		if n := unlisted[tenant]; n > 0 { // their age is not known
			c.Summary += fmt.Sprintf(", besides %d that are not listed", n)
		}
		_, failed := log.Propose(ctx, state.Proposal{Command: c, Actor: "system"})
		err = cmp.Or(err, failed)
	}
	return err
}
