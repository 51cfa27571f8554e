package authority

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ExpectedToSign returns the names of the tenants' authorities that are active, and have had an issuing CA whose key CSM holds.
func (s *Authorities) ExpectedToSign(ctx context.Context) ([]string, error) {
	return state.Select(ctx, s.store, state.Text, `SELECT name FROM authorities WHERE name <> ? AND state = ?
		AND name IN (SELECT authority FROM issuers WHERE kind = ? AND key NOT LIKE ? || '%') ORDER BY name`,
		SystemName, string(Active), string(Issuing), externalKey)
}

// CheckSigns returns why this controller cannot sign with an authority, preferably in its region. It is cheap enough to call often.
func (s *Authorities) CheckSigns(ctx context.Context, authority, region string) error {
	i, err := s.IssuerFor(ctx, authority, region)
	if err != nil || s.keysReachable(ctx, i) {
		return err
	}
	return fault.New(fault.Unavailable, "signer", "the key of %s is out of reach", i.Name).
		Do("`csm key hsm list` and `csm key kek list` show what is missing")
}
