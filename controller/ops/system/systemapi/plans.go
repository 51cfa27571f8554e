package systemapi

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/ops/upgrade"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (s *api) plans() {
	fleetapi.FreezePlans(s.API, "System", s.freezeVersion)
	s.Dangerous(rest.Danger{Effects: []string{
		"any agent that is not suspended or revoked may renew its identity, however long ago it expired"}}, "giveGrace")
	s.Dangerous(rest.Danger{Effects: []string{
		"old records are archived or deleted, and idle users are disabled, by the time that the controllers have now"}}, "confirmClock")
	s.Dangerous(rest.Danger{Grave: true, Describe: rest.Versioned(s.controllerKey), Effects: []string{
		"it leaves the quorum, and the other controllers refuse it",
		"it can only return as a new controller: empty data_dir, join token, approval",
		"the data encryption key that it held is replaced, and every key under it is encrypted again"}}, "removeController")
	s.Dangerous(rest.Danger{Verb: "finalize", Grave: true, Describe: describeFinalize}, "finalizeUpgrade")
}

// freezeVersion stands in for an ETag, which the system does not have.
func (s *api) freezeVersion(ctx context.Context, _ string) (string, error) {
	z, err := s.Fleet.FreezeOn(ctx, fleetdb.System)
	if z == nil {
		return "", err
	}
	return z.Since.String(), nil
}

func (s *api) controllerKey(ctx context.Context, name string) (string, error) {
	c, err := s.oneController(ctx, resource.Last(name))
	if err != nil {
		return "", err
	}
	return c.Body.KeyFingerprint, nil
}

func describeFinalize(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	preview, err := rest.Preview[rest.Body[upgrade.UpgradePlan]](ctx, c)
	if err != nil {
		return err
	}
	u := preview.Body
	sum := sha256.Sum256([]byte(strings.Join(slices.Concat([]string{u.Version}, u.Opens), "\x00")))
	p.Name, p.Version, p.Effects = upgrade.Name, hex.EncodeToString(sum[:]), append(p.Effects, u.Effects()...)
	p.Grave = u.State != upgrade.Ready && u.State != upgrade.Finalizing
	return nil
}
