package keyringapi

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// conditions reports sealed controllers, and problems with key encryption keys.
func (d Deps) conditions(ctx context.Context) (out []health.Condition, err error) {
	all, err := d.Keyring.KEKStatuses(ctx)
	for _, s := range all {
		c := health.Condition{Severity: health.Warning, Resource: resource.Controller(s.Name), Since: s.SealedSince}
		switch {
		case s.Need > 0 && !s.SealedSince.IsZero():
			c.Type, c.Remedy = "controller-sealed", "each custodian: csm system unseal "+s.Name+" --share FILE"
			c.Message = fmt.Sprintf("%s is sealed: %d of %d custodians have given their shares", s.Name, s.Have, s.Need)
		case s.Problem != "":
			c.Type, c.Remedy = "kek-problem", "csm key kek list"
			c.Message = "the key encryption key of " + s.Name + ": " + s.Problem
		default:
			continue
		}
		out = append(out, c)
	}
	return out, err
}
