package compliance

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxAttestations bounds a tenant's attestations. It exceeds the controls that its profiles can have.
const maxAttestations = 1000

const attestationTable = `
CREATE TABLE compliance_attestations (
	tenant TEXT NOT NULL,
	profile TEXT NOT NULL,
	control TEXT NOT NULL,
	statement TEXT NOT NULL,
	actor TEXT NOT NULL,
	evidence TEXT NOT NULL,
	attest_ms INTEGER NOT NULL,
	until_ms INTEGER NOT NULL,
	PRIMARY KEY (tenant, profile, control)
) STRICT;`

// ReadAttestations returns the attestations of a tenant, given by its ID.
func ReadAttestations(ctx context.Context, q state.Querier, tenant string) (Attestations, error) {
	all := Attestations{}
	_, err := state.Collect(ctx, q, func(r state.Scanner) (k verdict.Attested, err error) {
		var a Attestation
		err = r.Scan(&k.Profile, &k.Control, &k.Statement, &a.Actor, &a.Evidence,
			state.Millis(&a.AttestTime), state.Millis(&a.ExpireTime))
		all[k] = &a
		return k, err
	}, `SELECT profile, control, statement, actor, evidence, attest_ms, until_ms FROM compliance_attestations WHERE tenant = ?`, tenant)
	return all, err
}

func attestControl(a *state.Apply, c *clusterv1.AttestControl) error {
	until := state.Time(c.UntilMs)
	if c.UntilMs != 0 && (!until.After(a.Now) || until.Sub(a.Now) > maxException) {
		return fault.New(fault.Invalid, "bad-expiry", "an attestation cannot expire at %s", until.Format(time.RFC3339)).
			Do("choose a time within the next 366 days")
	}
	n, err := state.Affected(a.Exec(`DELETE FROM compliance_attestations WHERE tenant = ? AND profile = ? AND control = ?`,
		c.Tenant, c.Profile, c.Control))
	if err != nil {
		return err
	}
	a.Touch(state.Updated, AssessmentName(c.Tenant))
	e := eventAttest.On(AssessmentName(c.Tenant)).With("profile", c.Profile).With("control", c.Control)
	if c.UntilMs == 0 {
		if n == 0 {
			return fault.New(fault.NotFound, "no-attestation", "control %s of %s has no attestation", c.Control, c.Profile)
		}
		a.Record(e.With("until", "withdrawn"))
		return nil
	}
	a.Record(e.With("until", until.Format(time.RFC3339)).With("statement", c.Statement).With("evidence", c.Evidence))
	// Renamed controls leave attestations behind. The oldest ones make room.
	if _, err := a.Exec(`DELETE FROM compliance_attestations WHERE tenant = ?1 AND (profile, control) IN (SELECT profile, control
		FROM compliance_attestations WHERE tenant = ?1 ORDER BY attest_ms DESC, profile, control LIMIT -1 OFFSET ?2)`,
		c.Tenant, maxAttestations-1); err != nil {
		return err
	}
	_, err = a.Exec(`INSERT INTO compliance_attestations VALUES (?,?,?,?,?,?,?,?)`,
		c.Tenant, c.Profile, c.Control, c.Statement, a.Envelope.GetActor(), c.Evidence, a.Now.UnixMilli(), c.UntilMs)
	return err
}

func deleteAttestations(a *state.Apply, profile string) error {
	_, err := a.Exec(`DELETE FROM compliance_attestations WHERE tenant = ? AND profile = ?`,
		events.TenantOf(profile), resource.Last(profile))
	return err
}
