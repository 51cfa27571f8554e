package offboard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/accessapi"
	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const systemActor = "system"

// validCertificates returns those of an application that are neither revoked nor expired. A bundle's are not among them.
func (s Service) validCertificates(ctx context.Context, app access.Application) (valid []ledger.Certificate, _ error) {
	filter := ledger.Filter{Tenant: events.TenantOf(app.Name), Scopes: app.Scopes(), State: ledger.Active, ExpiresAfter: s.Clock.Now()}
	for page := (ledger.Page{Size: 1000}); ; {
		some, next, err := s.Ledger.List(ctx, filter, page)
		if err != nil {
			return nil, fmt.Errorf("list the certificates of %s: %w", app.Name, err)
		}

		valid = append(valid, slices.DeleteFunc(some, func(c ledger.Certificate) bool { return !app.OwnsIssued(&c) })...)
		if page.Token = next; next == "" {
			return valid, nil
		}
	}
}

// revokeOfDeleted is the leader's loop.
func (s Service) revokeOfDeleted(ctx context.Context) error {
	if !s.Store.InForce(state.Release13) {
		return nil
	}
	deleted, err := state.Select(ctx, s.Store, func(row state.Scanner) (app access.Application, err error) {
		var names []byte
		if err := row.Scan(&app.Revision, &names); err != nil {
			return app, err
		}
		err = json.Unmarshal(names, &app.Application)
		return app, err
	}, `SELECT revision, names FROM deleted_applications ORDER BY revision`)

	for _, app := range deleted {
		if tenantscope.Covers(ctx, app.Name) {
			err = errors.Join(err, s.revokeCertificates(ctx, app))
		}
	}
	return err
}

// revokeCertificates spares those from after the deletion, whose revision app has. Another application may have the names by now.
func (s Service) revokeCertificates(ctx context.Context, app access.Application) error {
	valid, err := s.validCertificates(ctx, app)
	if err != nil {
		return err
	}

	var names []string
	for _, c := range valid {
		if ledger.RevisionOf(c.Recorded) <= app.Revision {
			names = append(names, c.Name)
		}
	}

	tenant := events.TenantOf(app.Name)
	ctx = approval.Exempt(ctx) // the deletion needed that approval
	if _, err := s.Issuance.RevokeAll(ctx, tenant, names, ledger.CessationOfOperation, systemActor); err != nil {
		return fmt.Errorf("revoke the certificates of %s: %w", app.Name, err)
	}

	_, err = s.Log.Propose(ctx, state.Proposal{Actor: systemActor, Tenant: tenant,
		Command: &clusterv1.FinishApplicationDeletion{Name: app.Name, Revision: app.Revision}})
	return err
}

func applyFinish(a *state.Apply, c *clusterv1.FinishApplicationDeletion) (*clusterv1.Empty, error) {
	_, err := a.Exec(`DELETE FROM deleted_applications WHERE name = ? AND revision = ?`, c.Name, int64(c.Revision))
	return &clusterv1.Empty{}, err
}

// warnOfLostCertificates tells the caller if an update takes valid certificates from an application. Its deletion would then miss them.
func (s Service) warnOfLostCertificates(ctx context.Context, c *rest.Call, next func() error) error {
	if c.Operation != "updateApplication" || c.PlanOnly() {
		return next()
	}

	before, unread := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (access.Application, error) {
		return access.ReadApplication(ctx, q, c.Name)
	})
	result := next()
	if unread != nil || rest.Effect(result) != nil {
		return result
	}

	after, body := before, rest.BodyOf[accessapi.ApplicationBody](c)
	after.DNS, after.IPs, after.URIs = slices.Clone(body.DNS), slices.Clone(body.IPs), slices.Clone(body.URIs)
	isRemoved := func(name string) bool { return !slices.Contains(after.Names(), name) }
	if after.Normalise() != nil || !slices.ContainsFunc(before.Names(), isRemoved) {
		return result
	}

	valid, err := s.validCertificates(ctx, before)
	if err != nil {
		s.Logger.Warn("failed to find the certificates that an application loses", "application", c.Name, "error", err)
		rest.AddWarning(ctx, "it is unknown whether this takes certificates from the application")
	}
	if lost := slices.DeleteFunc(valid, func(c ledger.Certificate) bool { return after.OwnsIssued(&c) }); len(lost) > 0 {
		rest.AddWarning(ctx, fmt.Sprintf("valid certificates for a removed name no longer belong to the application, so its owners cannot "+
			"see or revoke them: %d, such as %.12s", len(lost), resource.Last(lost[0].Name)))
	}
	return result
}
