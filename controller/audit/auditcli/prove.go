package auditcli

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// getProof returns the hashes of a proof, and the record that it is about, if any.
func getProof(s *cli.Session, r op.Request[api.AuditProof]) (hashes []tlog.Hash, record string, err error) {
	p, _, err := cli.Get(s, r)
	hashes = make([]tlog.Hash, len(p.Hashes))
	for i, text := range p.Hashes {
		if hashes[i], err = tlog.ParseHash(text); err != nil {
			return nil, "", fault.Wrap(err, fault.Internal, "answer", "the proof cannot be read")
		}
	}
	return hashes, p.Record, err
}

func proveCommand(a *cli.App) *cobra.Command {
	var x trustFlags
	c := &cobra.Command{Use: "prove [SEQ]", Short: "Prove that the log holds an event, or extends a saved checkpoint",
		Args: cobra.MaximumNArgs(1),
		Long: "Ask a controller for proofs and check them here. With SEQ, prove that the signed log holds that event. With " +
			"--checkpoint, prove that the history has not changed since that checkpoint was saved. Neither downloads the log.\n\n" +
			"The exit code is 10 if a proof fails.",
		Example: "  csm audit prove 815\n  csm audit prove --checkpoint 2027-01.checkpoint --keys audit.keys"}
	x.add(c)
	return a.Run(c, func(s *cli.Session, args []string) error {
		trust, err := x.read()
		if err != nil {
			return err
		}
		seq, err := strconv.ParseUint(cli.First(args), 10, 63)
		if err != nil && (len(args) > 0 || len(trust.Checkpoints) == 0) {
			return fault.New(fault.Invalid, "usage", "prove needs the number of an event, or --checkpoint").
				Do("take the number from the column SEQ of `csm audit search`")
		}
		now, err := openCurrent(s, trust)
		if err != nil {
			return asFault(err)
		}
		for _, earlier := range trust.Checkpoints {
			if err := proveConsistency(s, earlier, now.Checkpoint); err != nil {
				return asFault(err)
			}
		}
		v := verifiedOf(now, trust)
		var p term.Pairs
		p.Add("checkpoint", "%d events", now.Size)
		if len(args) > 0 {
			summary, err := proveInclusion(s, seq, now.Checkpoint)
			if err != nil {
				return asFault(err)
			}
			v.Includes = &seq
			p.Add("includes", "event %d: %s", seq, summary)
		}
		return v.print(s.Global, p)
	})
}

func openCurrent(s *cli.Session, trust auditfile.Trust) (auditfile.Signed, error) {
	l, _, err := currentLog(s)
	if err == nil && len(trust.Keys) == 0 {
		trust.Keys, err = auditfile.ParseKeys(strings.Join(keysOf(l), "\n"))
	}
	if err != nil {
		return auditfile.Signed{}, err
	}
	return trust.Open(l.Checkpoint.Note)
}

func proveConsistency(s *cli.Session, earlier, now auditfile.Checkpoint) error {
	if err := auditfile.CheckComparable(earlier, now); err != nil {
		return err
	}
	hashes, _, err := getProof(s, op.ProveAuditConsistency(op.ProveAuditConsistencyQuery{From: int(earlier.Size), To: int(now.Size)}))
	if err == nil && tlog.CheckTree(hashes, int64(now.Size), now.Root, int64(earlier.Size), earlier.Root) != nil {
		return auditfile.Forked(earlier)
	}
	return err
}

// proveInclusion returns a summary of the event that it proved.
func proveInclusion(s *cli.Session, seq uint64, now auditfile.Checkpoint) (string, error) {
	if seq >= now.Size {
		return "", fault.New(fault.NotFound, "no-audit-event", "the signed log has the events 0 to %d, and no event %d",
			now.Size-1, seq).
			Do("take the number from the column SEQ of `csm audit search`")
	}
	hashes, record, err := getProof(s, op.ProveAuditInclusion(op.ProveAuditInclusionQuery{Seq: int(seq), Size: int(now.Size)}))
	if err != nil {
		return "", err
	}
	r, err := auditfile.ParseRecord([]byte(record))
	if err != nil || r.Seq != seq || tlog.CheckRecord(hashes, int64(now.Size), now.Root, int64(seq), r.Hash) != nil {
		return "", &auditfile.Finding{Reason: "audit-damaged",
			Message: fmt.Sprintf("event %d is not the one that the controllers signed", seq)}
	}
	if len(r.Body) == 0 {
		return "", fault.New(fault.Refused, "audit-withheld",
			"event %d is withheld: you may not see it, or it is archived and deleted or in other regions", seq).
			Do("take the number from the column SEQ of `csm audit search`")
	}
	e, err := r.Event()
	return fmt.Sprintf("%s %s %s %s %s", e.Time.Format(time.RFC3339), resource.ActorName(e.Actor), e.Type, e.Resource,
		e.Result), err
}
