package authority

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// IssuerRequest is a signing request for an issuing CA that an external CA has not answered yet.
type IssuerRequest struct {
	Name       string    `json:"name" example:"tenants/default/authorities/corp/issuers/eu-west-1" doc:"the name that the issuing CA will have"`
	Region     string    `json:"region" example:"eu-west"`
	CreateTime time.Time `json:"createTime" doc:"of the newest request; the answer to an earlier one can be installed too"`
}

// A request leaves only its key behind. An authority whose root has a key here takes no requests, so its spare keys are
// those of a creation that was interrupted.
const selectWaitingRequests = `
WITH issuer_keys AS (
  SELECT substr(name, 1, instr(name, '/issuers/') - 1) AS authority, substr(name, 1, instr(name, '/keys/') - 1) AS issuer, create_time
  FROM keys WHERE name > ?1 || '/authorities/' AND name < ?1 || '/authorities0')
SELECT issuer, max(create_time) FROM issuer_keys
WHERE issuer NOT IN (SELECT name FROM issuers) AND issuer NOT LIKE '%/issuers/peers-%'
  AND authority || '/issuers/root' NOT IN (SELECT issuer FROM issuer_keys)
GROUP BY issuer ORDER BY issuer`

// WaitingRequests returns the requests of a tenant that Install has not completed.
func (s *Authorities) WaitingRequests(ctx context.Context, tenant string) ([]IssuerRequest, error) {
	scan := func(row state.Scanner) (r IssuerRequest, err error) {
		err = row.Scan(&r.Name, state.Millis(&r.CreateTime))
		r.Region, _ = regionOf(r.Name)
		return r, err
	}
	requests, err := state.Select(ctx, s.store, scan, selectWaitingRequests, resource.Tenant(tenant))
	if err != nil {
		return nil, fmt.Errorf("read the signing requests of tenant %s: %w", tenant, err)
	}
	return requests, nil
}
