package holder

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"maps"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func applyRecord(a *state.Apply, c *clusterv1.RecordHolder) error {
	old, err := Kind.Read(a.Context(), a.Querier(), c.Name)
	if fault.Is(err, fault.NotFound) {
		old, err = create(a, c)
	}
	if err != nil {
		return err
	}
	if !bytes.Equal(old.Origin, c.Origin) {
		return fault.New(fault.Conflict, "other-lineage", "the holder %s belongs to another certificate", old.ShortName()).
			Do("choose another name with --host")
	}

	set := stored.Columns{"contact_ms": a.Now.UnixMilli()}
	switch {
	case c.Confirmed:
		maps.Copy(set, certificateColumns(c))
		set["problem_code"], set["problem"], set["problem_ms"] = "", "", 0
		if old.ProblemCode != "" || !bytes.Equal(old.SHA256, c.Sha256) {
			a.Record(confirmed.On(c.Name).With("certificate", hex.EncodeToString(c.Sha256)).With("location", old.Location))
		}
		if err := dismissReplaced(a, c); err != nil {
			return fmt.Errorf("dismiss the holders that %s replaces: %w", c.Name, err)
		}
	case c.ProblemCode != "":
		set["problem_code"], set["problem"], set["problem_sha256"] = c.ProblemCode, c.Problem, c.Sha256
		if old.ProblemCode == "" {
			set["problem_ms"] = a.Now.UnixMilli()
			a.Record(failed.On(c.Name).With("cause", c.ProblemCode).With("problem", c.Problem).With("location", old.Location))
		}
	}
	return Kind.Put(a, stored.Change{Name: c.Name, Set: set})
}

func certificateColumns(c *clusterv1.RecordHolder) stored.Columns {
	return stored.Columns{"sha256": c.Sha256, "key_sha256": c.KeySha256, "not_before_ms": c.NotBeforeMs, "not_after_ms": c.NotAfterMs}
}

func create(a *state.Apply, c *clusterv1.RecordHolder) (Holder, error) {
	set := certificateColumns(c)
	maps.Copy(set, stored.Columns{"origin": c.Origin, "requester": c.Requester, "bundle": c.Bundle, "location": c.Location,
		"location_hash": c.LocationHash, "contact_ms": a.Now.UnixMilli()})
	details := events.Values{"location": c.Location, "certificate": hex.EncodeToString(c.Sha256)}
	if err := Kind.Create(a, stored.Change{Name: c.Name, Set: set, Details: details}); err != nil {
		return Holder{}, err
	}

	// A stored renewal whose actor is a certificate has the same key, and no lineage. After a restore, the ledger may have only the origin.
	if _, err := a.Exec(`INSERT INTO lineages SELECT c.sha256, c.tenant, ?1, ?2, 1 FROM certificates own
		JOIN certificates c ON c.key_sha256 = own.key_sha256 AND c.tenant = own.tenant AND c.subject = own.subject
		WHERE own.sha256 IN (?1, ?3) AND (c.seq = own.seq OR c.`+renewedByEarlierRelease+`)
		ON CONFLICT DO UPDATE SET held = 1`, c.Origin, c.Requester, c.Sha256); err != nil {
		return Holder{}, fmt.Errorf("record the lineage of %s: %w", c.Name, err)
	}
	return Kind.Read(a.Context(), a.Querier(), c.Name)
}

// dismissReplaced deletes the earlier record of the same files: a person has replaced them, or the record has
// no location. A holder that has made contact since this one began is another host, and stays.
func dismissReplaced(a *state.Apply, c *clusterv1.RecordHolder) error {
	if c.LocationHash == "" {
		return nil
	}

	replaced, err := Kind.Where(a.Context(), a.Querier(), state.Below("name")+` AND name <> ?2
		AND contact_ms <= (SELECT create_ms FROM holders WHERE name = ?2)
		AND (location_hash = ?3 AND not_before_ms < ?5 OR location_hash = '' AND origin = ?4)`,
		resource.Parent(c.Name), c.Name, c.LocationHash, c.Origin, c.NotBeforeMs)
	for _, h := range replaced {
		if err := Kind.Delete(a, stored.Change{Name: h.Name, Details: events.Values{"replacedBy": c.Name}}); err != nil {
			return err
		}
	}
	return err
}

// Each query selects one batch. An expired holder keeps its alert for 90 days, unless it was revoked and has not checked since.
const (
	endedHolders = `SELECT name FROM holders h LEFT JOIN certificates c ON c.sha256 = h.sha256
		WHERE not_after_ms <= ?1 - 90 * 86400000 OR not_after_ms <= ?1 AND problem_code = '' AND c.state = 'revoked'
		ORDER BY name LIMIT 100`
	archivedLineages = `SELECT sha256 FROM lineages l WHERE NOT EXISTS (SELECT 1 FROM certificates c WHERE c.sha256 = l.sha256)
		ORDER BY sha256 LIMIT 1000`
)

// Prune deletes expired holders that need no more alerts, and the lineages of archived certificates.
func Prune(ctx context.Context, store *state.Store, log state.Log) error {
	for {
		due, err := state.Select(ctx, store, state.Text,
			`SELECT 'due' WHERE EXISTS (`+endedHolders+`) OR EXISTS (`+archivedLineages+`)`, store.SteadyTime(store.Now()).UnixMilli())
		if err != nil || len(due) == 0 {
			return err
		}
		if _, err := log.Propose(ctx, state.Proposal{Command: &clusterv1.PruneHolders{}, Actor: "system"}); err != nil {
			return fmt.Errorf("prune holders: %w", err)
		}
	}
}

func applyPrune(a *state.Apply, _ *clusterv1.PruneHolders) error {
	ended, err := state.Collect(a.Context(), a.Querier(), state.Text, endedHolders, a.SteadyNow().UnixMilli())
	if err != nil {
		return err
	}
	for _, name := range ended {
		if err := Kind.Delete(a, stored.Change{Name: name}); err != nil {
			return err
		}
	}

	_, err = a.Exec(`DELETE FROM lineages WHERE sha256 IN (` + archivedLineages + `)`)
	return err
}
