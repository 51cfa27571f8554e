package keyringapi

import (
	"context"
	"errors"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var (
	controllerSealed = health.Define(health.Kind{Type: "controller-sealed", Scope: health.Controller,
		Severity: health.Warning, Check: health.CheckControllers, Observer: health.Peers, WaitsFor: "controller:unseal",
		Doc: "A controller waits for the shares of its custodians."})
	kekProblem = health.Define(health.Kind{Type: "kek-problem", Scope: health.Controller, Severity: health.Warning,
		Check: health.CheckControllers, Doc: "A controller has a problem with its key encryption key."})
)

// conditions reports sealed controllers, and problems with key encryption keys and their seals.
func (d Deps) conditions(ctx context.Context) (out []health.Condition, err error) {
	all, err := d.Keyring.KEKStatuses(ctx)
	for _, s := range all {
		var c health.Condition
		switch {
		case s.Need > 0 && !s.SealedSince.IsZero():
			c = controllerSealed.On(resource.Controller(s.Name), "%s is sealed: %d of %d custodians have given their shares",
				s.Name, s.Have, s.Need).Fix("each custodian runs {}", "csm system unseal "+s.Name+" --share FILE")
		case s.Problem != "":
			c = kekProblem.On(resource.Controller(s.Name), "the key encryption key of %s: %s", s.Name, s.Problem).Run("csm key kek list")
		default:
			continue
		}
		out = append(out, c.From(s.SealedSince))
	}

	share, shareErr := d.shareConditions(ctx)
	return slices.Concat(out, d.sealConditions(), share), errors.Join(err, shareErr)
}
