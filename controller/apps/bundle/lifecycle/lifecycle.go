// Package lifecycle makes, hands out and ends the versions of bundles. It joins the CA, the ring's roles and the gateway.
//
// It records a version before it makes the certificate and the role, so a failure at any step leaves nothing that works.
// It does not decide who may ask; bundleapi does.
package lifecycle

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Database manages the login roles of rings. *database.Service implements it.
type Database interface {
	Capabilities(ctx context.Context, cluster string) (database.Capabilities, error)
	Check(ctx context.Context, cluster string, l database.Login) (warnings []string, err error)
	Ensure(ctx context.Context, cluster string, l database.Login, actor string) error
	OpenSessions(ctx context.Context, cluster string) database.OpenSessions
}

// Service serves the bundles of one controller.
type Service struct {
	feature.Env
	Database    Database
	Fleet       *registry.Fleet
	Authorities *authority.Authorities
	Issuance    *issuance.Issuance
	Keyring     *keyring.Keyring
	// GatewayProblem says why drivers cannot connect through a gateway, or returns "".
	GatewayProblem func(context.Context, gateway.Gateway) (string, error)
	Ledger         ledger.Ledger
	// ReadSecured is securing.ReadSecured.
	ReadSecured func(ctx context.Context, q state.Querier, cluster string) (securing.Secured, error)
}

// Get returns one bundle.
func (s *Service) Get(ctx context.Context, name string) (bundle.Bundle, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (bundle.Bundle, error) {
		return bundle.Get(ctx, q, name)
	})
}

// HasJMX reports whether a bundle's current version has a login to JMX.
func (s *Service) HasJMX(ctx context.Context, b bundle.Bundle) (bool, error) {
	if b.Current().Login == database.LoginNone {
		return false, nil
	}

	role, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (database.Role, error) {
		return database.ReadRole(ctx, q, b.Cluster, b.Current().Role)
	})
	if fault.Is(err, fault.NotFound) { // the version has failed, or CSM was disconnected
		return false, nil
	}
	return role.MayUseJMX(), err
}

// Download returns the zip file of a version, once.
func (s *Service) Download(ctx context.Context, name string, number uint32, actor string) ([]byte, error) {
	return s.download(ctx, &clusterv1.DownloadBundleVersion{Name: name, Number: number}, actor)
}

// Link returns a token that downloads a bundle's current version without a login. It replaces any earlier token.
func (s *Service) Link(ctx context.Context, b bundle.Bundle, lifetime time.Duration, actor string) (token string, end time.Time, err error) {
	v, token := b.Current(), rand.Text()
	sum := sha256.Sum256([]byte(token))
	// The ID is its own, because a repeat must not get the recorded outcome of another token.
	res, err := s.Log.Propose(ctx, state.Proposal{ID: rand.Text(), Actor: actor, Tenant: resource.Segment(b.Name, "tenants"),
		Command: &clusterv1.LinkBundleVersion{Name: b.Name, Number: v.Number, LinkSha256: sum[:], LifetimeMs: lifetime.Milliseconds()}})
	if err != nil {
		return "", end, err
	}
	return token, earliest(res.Time.Add(lifetime), v.EndTime), nil
}

// DownloadByLink returns the name and the zip file of the bundle that a token from Link stands for, once.
func (s *Service) DownloadByLink(ctx context.Context, token, source string) (name string, archive []byte, err error) {
	sum := sha256.Sum256([]byte(token))
	c, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (*clusterv1.DownloadBundleVersion, error) {
		name, number, err := bundle.ByLink(ctx, q, sum[:], s.Clock.Now())
		return &clusterv1.DownloadBundleVersion{Name: name, Number: number, LinkSha256: sum[:]}, err
	})
	if err != nil {
		return "", nil, err
	}
	archive, err = s.download(ctx, c, "link from "+source)
	return c.Name, archive, err
}

// download opens the file before it records the download, so that a locked keyring does not use it up.
func (s *Service) download(ctx context.Context, c *clusterv1.DownloadBundleVersion, actor string) ([]byte, error) {
	sealed, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]byte, error) {
		b, err := bundle.Get(ctx, q, c.Name)
		if err != nil {
			return nil, err
		}
		v, err := b.Version(c.Number)
		if err == nil {
			err = b.CheckDownload(v, s.Clock.Now())
		}
		if err != nil {
			return nil, err
		}
		return bundle.SealedFile(ctx, q, c.Name, c.Number)
	})
	if err != nil {
		return nil, err
	}
	archive, err := s.Keyring.Open(ctx, sealedFor(c.Name, c.Number), sealed)
	if err == nil {
		err = s.propose(ctx, c.Name, actor, c)
	}
	if err != nil {
		return nil, err
	}
	return archive.Reveal(), nil
}

// Revoke starts to end all versions of a bundle.
func (s *Service) Revoke(ctx context.Context, name, reason, actor string) error {
	return s.RevokeVersion(ctx, name, 0, reason, actor)
}

// RevokeVersion starts to end one version of a bundle, or all if number is 0. Repeating it changes nothing.
func (s *Service) RevokeVersion(ctx context.Context, name string, number uint32, reason, actor string) error {
	_, err := s.Log.Propose(ctx, state.Proposal{Command: &clusterv1.RevokeBundle{Name: name, Number: number}, Actor: actor,
		Reason: reason, Tenant: resource.Segment(name, "tenants")})
	return err
}

func (s *Service) propose(ctx context.Context, name, actor string, c proto.Message) error {
	_, err := s.Log.Propose(ctx, state.Proposal{Command: c, Actor: actor, Tenant: resource.Segment(name, "tenants")})
	return err
}

// sealedFor binds a sealed file to its version.
func sealedFor(name string, number uint32) string { return fmt.Sprintf("%s/versions/%d", name, number) }

// earliest returns the earlier time. A zero limit does not count.
func earliest(t, limit time.Time) time.Time {
	if !limit.IsZero() && limit.Before(t) {
		return limit
	}
	return t
}
