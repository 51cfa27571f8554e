package lifecycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// unusedPassword stands in the file where the certificate logs in. Cassandra 5.0 still starts a login exchange, so
// drivers need a password, and it ignores that password.
const unusedPassword = "unused"

// Make makes the version of a draft, which then waits for its download. In a dry run it returns state.ErrTried.
func (s *Service) Make(ctx context.Context, d *Draft) error {
	begun, err := state.Reply[*clusterv1.BegunBundleVersion](ctx, s.Log,
		state.Proposal{Command: d.begin(), Actor: d.Actor, Tenant: d.request.Tenant})
	if err != nil {
		return err
	}
	if begun.Role != d.login.Role {
		err = s.earlierAttempt(ctx, d.Name, begun.Number)
	} else {
		err = s.makeBegun(ctx, d, begun.Number)
	}

	if err != nil || !d.Leaked { // without a successor, the end of the older versions would be an outage that no plan has named
		return err
	}
	return s.reportLeak(ctx, d, begun.Number)
}

func (s *Service) makeBegun(ctx context.Context, d *Draft, number uint32) error {
	issued, err := s.Issuance.Issue(ctx, d.request)
	if err == nil {
		err = s.complete(ctx, d, number, issued)
	}
	if err != nil {
		s.abandon(ctx, d, number, issued, err)
	}
	return err
}

func (d *Draft) begin() *clusterv1.BeginBundleVersion {
	c := &clusterv1.BeginBundleVersion{Name: d.Name, Role: d.login.Role, Identity: d.request.Reserved, Login: d.Login,
		OverlapMs: d.Overlap.Milliseconds(), ClientKey: d.key == nil, Unrevocable: fmt.Sprintf("%.250s", d.unrevocable)}
	if spec := d.Spec; !d.Renew {
		c.Spec = &clusterv1.BundleSpec{Cluster: spec.Cluster, Application: spec.Application, Owner: spec.Owner, Roles: spec.Roles,
			Keyspace: spec.Keyspace, Datacenter: spec.Datacenter, Gateway: spec.Gateway, ValidityMs: spec.Validity.Milliseconds()}
		if spec.Temporary() {
			c.Spec.UntilMs = spec.Until.UnixMilli()
		}
	}
	return c
}

// earlierAttempt answers a repeated request with what became of the first one.
func (s *Service) earlierAttempt(ctx context.Context, name string, number uint32) error {
	b, err := s.Get(ctx, name)
	if err != nil {
		return err
	}
	v, err := b.Version(number)
	switch {
	case err != nil:
		return err
	case v.State == bundle.Creating:
		return b.CheckDownload(v, s.Clock.Now())
	case v.Outcome == bundle.Failed:
		return fault.New(fault.Conflict, "bundle-failed", "the bundle could not be made: %s", v.Failure).Do("remove the cause, then ask again")
	}
	return nil
}

func (s *Service) complete(ctx context.Context, d *Draft, number uint32, issued *issuance.Issued) error {
	end := earliest(issued.NotAfter, d.Spec.Until)
	archive, err := s.encode(d, number, issued, end)
	if err != nil {
		return err
	}
	c := &clusterv1.CompleteBundleVersion{Name: d.Name, Number: number, Certificate: issued.Name, Authority: d.target.authority,
		NotAfterMs: end.UnixMilli(), RenewAtMs: earliest(issued.RenewAt, end).UnixMilli()}
	for _, der := range d.target.anchors {
		sum := certificate.Fingerprint(der)
		c.Anchors = append(c.Anchors, sum[:])
	}
	if c.Sealed, err = s.Keyring.SealFor(ctx, d.Name, sealedFor(d.Name, number), keyring.NewSecret(archive)); err != nil {
		return err
	}
	if d.login.Expires = end; d.Login != database.LoginNone {
		if err := s.Database.Ensure(ctx, d.Spec.Cluster, d.login, d.Actor); err != nil {
			return err
		}
	}
	return s.propose(ctx, d.Name, d.Actor, c)
}

func (s *Service) encode(d *Draft, number uint32, issued *issuance.Issued, end time.Time) ([]byte, error) {
	c := bundlefile.Contents{Title: fmt.Sprintf("Secure Connect Bundle %s, version %d, for %s", d.Name, number, resource.Last(d.Spec.Cluster)),
		CreateTime: s.Clock.Now(), ExpireTime: end, Host: d.target.gateway.Host, Port: d.target.gateway.MetadataPort,
		Nodes: d.target.nodes, Keyspace: d.Spec.Keyspace, Datacenter: d.target.datacenter, ClusterName: d.target.clusterName}
	if d.Login != database.LoginNone {
		c.Username, c.Password = d.login.Role, cmp.Or(d.login.Password, unusedPassword)
	}
	if d.JMX {
		c.JMXUsername, c.JMXPassword = d.login.Role, d.login.JMXPassword
	}
	var err error
	if c.Chain, err = certificate.ParseAll(issued.Chain); err != nil {
		return nil, err
	}
	if c.Anchors, err = certificate.ParseAll(d.target.anchors); err != nil {
		return nil, err
	}
	archive, err := bundlefile.Encode(c)
	if err != nil || d.key == nil {
		return archive, err
	}
	return bundlefile.AddKey(archive, d.key)
}

// abandon ends a version that could not be made. If that fails too, the leader ends the version a few minutes later.
func (s *Service) abandon(ctx context.Context, d *Draft, number uint32, issued *issuance.Issued, cause error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	ctx = approval.Exempt(ctx) // the version was never handed out
	err := s.propose(ctx, d.Name, d.Actor, &clusterv1.RevokeBundle{Name: d.Name, Number: number,
		Failure: fmt.Sprintf("%.250s", fault.From(cause).Message)})
	if issued != nil {
		_, notRevoked := s.Issuance.Revoke(ctx, issued.Name, ledger.CessationOfOperation, d.Actor)
		err = errors.Join(err, notRevoked)
	}
	if err != nil {
		s.Logger.Warn("failed to end an incomplete bundle version", "bundle", d.Name, "version", number, "error", err)
	}
}
