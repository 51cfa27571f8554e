package archive

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxReported is the bound of ReportArchive.problems.
const maxReported = 20

// Report lists the segments of which one controller has no intact copy.
type Report struct {
	*clusterv1.ReportArchive
	Since time.Time
}

func (r Report) names(id string) bool {
	return slices.ContainsFunc(r.Problems, func(p *clusterv1.SegmentProblem) bool { return p.Id == id })
}

func (r Report) inLedger(id string) bool {
	return slices.ContainsFunc(r.Problems, func(p *clusterv1.SegmentProblem) bool { return p.Id == id && ringProblems[p.Problem] != "" })
}

// Reports returns the reports of those of the given controllers that have a problem.
func (a *Archive) Reports(ctx context.Context, controllers ...string) ([]Report, error) {
	all, err := state.Select(ctx, a.State, scanReport, `SELECT report, since_ms FROM archive_problems ORDER BY controller`)
	return slices.DeleteFunc(all, func(r Report) bool { return !slices.Contains(controllers, r.Controller) }), err
}

func scanReport(row state.Scanner) (Report, error) {
	var b []byte
	var since int64
	if err := row.Scan(&b, &since); err != nil {
		return Report{}, err
	}
	r := Report{&clusterv1.ReportArchive{}, state.Time(since)}
	return r, proto.Unmarshal(b, r.ReportArchive)
}

// report replaces this controller's report if other segments are affected. After a repair, it also replaces a report
// that lacks the reasons. Changed reasons alone cause no command.
func (c *Checker) report(ctx context.Context, problems []*clusterv1.SegmentProblem, afterRepair bool) error {
	cmd := &clusterv1.ReportArchive{Controller: c.Controller, Total: uint32(len(problems)),
		Problems: problems[:min(len(problems), maxReported)]}
	stored, err := c.Archive.Reports(ctx, c.Controller)
	if err != nil || len(stored) == 0 && len(problems) == 0 {
		return err
	}
	same := func(a, b *clusterv1.SegmentProblem) bool {
		return a.Id == b.Id && a.Problem == b.Problem && (a.Detail != "" || !afterRepair)
	}
	if len(stored) > 0 && stored[0].Total == cmd.Total && slices.EqualFunc(stored[0].Problems, cmd.Problems, same) {
		return nil
	}
	_, err = c.Archive.Log.Propose(ctx, state.Proposal{Command: cmd, Actor: system})
	return err
}

func report(a *state.Apply, c *clusterv1.ReportArchive) (*clusterv1.Empty, error) {
	a.Touch(state.Signalled, resource.Controller(c.Controller)+"/archive")
	if c.Total == 0 {
		_, err := a.Exec(`DELETE FROM archive_problems WHERE controller = ?`, c.Controller)
		return &clusterv1.Empty{}, err
	}
	_, err := a.Exec(`INSERT INTO archive_problems (controller, report, since_ms) VALUES (?, ?, ?)
		ON CONFLICT DO UPDATE SET report = excluded.report`, c.Controller, a.Envelope.Command, a.Now.UnixMilli())
	return &clusterv1.Empty{}, err
}

// Lost returns the IDs of the segments that all controllers have failed to repair.
func Lost(reports []Report, controllers int) (ids []string) {
	if len(reports) == 0 || len(reports) < controllers {
		return nil
	}
	for _, p := range reports[0].Problems {
		if p.Detail != "" && !slices.ContainsFunc(reports, func(r Report) bool { return !r.names(p.Id) }) {
			ids = append(ids, p.Id)
		}
	}
	return ids
}

var (
	archiveSegmentLost = health.Define(health.Kind{Type: "archive-segment-lost", Scope: health.System,
		Severity: health.Error, Check: health.CheckControllers, OfRecords: true,
		Doc: "No intact copy of an archive segment is left."})
	archiveIncomplete = health.Define(health.Kind{Type: "archive-incomplete", Scope: health.Controller,
		Severity: health.Warning, Check: health.CheckControllers, OfRecords: true,
		Doc: "A copy of an archive segment is missing or damaged."})
)

// Conditions explains the reports of a system with the given number of controllers.
func Conditions(reports []Report, controllers int) (out []health.Condition) {
	lost := Lost(reports, controllers)
	for _, id := range lost {
		message := "no controller has an intact copy of archive segment " + id
		if reports[0].inLedger(id) {
			message = "Cassandra has lost archive segment " + id + ", and no controller has a copy"
		}
		out = append(out, archiveSegmentLost.On(Segment{ID: id}.Name(), "%s", message).From(reports[0].Since).
			Fix("on a controller, run {} with a backup that holds it; without one, give it up with "+
				"`csm audit retention abandon "+id+" --reason ...`", "csm-controller backup restore-archive BACKUP --recovery-share FILE"))
	}
	for _, r := range reports {
		i := slices.IndexFunc(r.Problems, func(p *clusterv1.SegmentProblem) bool { return !slices.Contains(lost, p.Id) })
		if i < 0 {
			continue
		}
		p := r.Problems[i]
		c := archiveIncomplete.On(resource.Controller(r.Controller), "archive segment %s is %s on %s", p.Id, p.Problem, r.Controller).
			From(r.Since).Do("the controller is fetching it from the others; remove no controller meanwhile")
		problem, inLedger := ringProblems[p.Problem]
		if inLedger {
			c.Message = fmt.Sprintf("archive segment %s is %s on Cassandra", p.Id, problem)
		}
		if r.Total > 1 {
			c.Message += fmt.Sprintf(", and %d more need a repair", r.Total-1)
		}
		if p.Detail != "" {
			c.Message += ": " + p.Detail
			c.Remedy = "start the controllers that are down, and check the disk of " + r.Controller + "; it keeps trying"
		}
		if inLedger {
			c.Remedy = "restore the ledger's table segments, or let the controllers repair it from their backups"
		}
		out = append(out, c)
	}
	return out
}

// Abandon removes a lost segment from the catalog, so that searches and backups succeed without it.
func (a *Archive) Abandon(ctx context.Context, id string, controllers []string, actor string) error {
	if _, err := a.Get(ctx, id); err != nil {
		return err
	}
	reports, err := a.Reports(ctx, controllers...)
	if err != nil {
		return err
	}
	if _, err := a.File(ctx, id); err == nil || !slices.Contains(Lost(reports, len(controllers)), id) {
		return fault.New(fault.Refused, "segment-not-lost", "a controller may still have an intact copy of segment %s", id).
			Do("start all controllers, and wait until `csm status` reports the segment as lost")
	}
	_, err = a.Log.Propose(ctx, state.Proposal{Command: &clusterv1.AbandonSegment{Id: id}, Actor: actor})
	return err
}
