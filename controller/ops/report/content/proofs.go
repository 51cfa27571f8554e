package content

import (
	"context"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// provedEvents is how many of the tenant's newest events get an inclusion proof.
const provedEvents = 12

// auditSections ties a report to the audit log: the newest signed checkpoint, and proofs that it covers the tenant's events.
func (r Reader) auditSections(ctx context.Context) ([]document.ReportSection, error) {
	s := document.ReportSection{Title: "Audit proofs"}
	if r.Audit == nil {
		s.Text = []string{"The report has no audit proofs, because its user lacks the permission " + ReadAudit + "."}
		return []document.ReportSection{s}, nil
	}
	var signed []audit.Checkpoint
	var keys []audit.Key
	err := r.Store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		if signed, err = audit.SignedCheckpoints(ctx, q, 1); err == nil {
			keys, err = audit.Keys(ctx, q)
		}
		return err
	})
	if err != nil || len(signed) == 0 {
		s.Text = []string{"The report has no audit proofs, because the controllers have not signed a checkpoint yet."}
		return []document.ReportSection{s}, err
	}
	checkpoint := signed[0]
	s.Code = checkpoint.Note()
	s.Text = []string{fmt.Sprintf("The checkpoint below covers the first %d audit events, and is signed by %s. "+
		"The table lists the tenant's newest events in it. The JSON format adds the inclusion proof of each (RFC 6962).",
		checkpoint.Size, strings.Join(checkpoint.Signers(), ", ")),
		"To check an event against the log, run: csm audit prove SEQ",
		"The log also records the SHA-256 of this file, in an event of type report-file.create."}
	verifiers := document.ReportSection{Title: "Keys of the checkpoint",
		Text: []string{"Compare these keys with a copy from another source. A forged report would bring its own."}}
	for _, k := range keys {
		verifiers.Code += k.Verifier + "\n"
	}
	s.Table, err = r.proofs(ctx, checkpoint.Size)
	return []document.ReportSection{s, verifiers}, err
}

func (r Reader) proofs(ctx context.Context, size uint64) (*document.ReportTable, error) {
	t := &document.ReportTable{Empty: "The checkpoint covers none of the tenant's recent events.", Columns: []document.ReportColumn{
		column("seq", "Seq", document.Number), column("time", "Date", document.Time), column("type", "Event", document.Text),
		column("resource", "Resource", document.Text), column("actor", "Actor", document.Text), dataColumn("record"), dataColumn("proof")}}
	found, _, err := r.Audit.Search(ctx, audit.Query{Filter: events.Filter{Tenant: r.Tenant}, Limit: provedEvents,
		Visible: func(e events.Event) bool {
			// Jobs and files of reports would crowd out the changes that an assessor looks for.
			return e.Seq < size && e.Noun() != "job" && e.Noun() != "report-file"
		}})
	if err != nil {
		return nil, err
	}
	for _, e := range found {
		proof, err := r.Audit.ProveInclusion(ctx, e.Seq, size)
		if err != nil {
			return nil, err
		}
		records, err := r.Audit.Records(ctx, e.Seq, e.Seq+1)
		if err != nil {
			return nil, err
		}
		var hashes []string
		for _, h := range proof {
			hashes = append(hashes, h.String())
		}
		t.Add(int(e.Seq), e.Time.UTC(), e.Type, strings.TrimPrefix(e.Resource, resource.Tenant(r.Tenant)+"/"), resource.ActorName(e.Actor),
			string(records[0].AppendLine(nil)), strings.Join(hashes, " "))
	}
	return t, nil
}
