package authority

import (
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// CheckExists returns a NotFound error if there is no authority of that name.
func (s *Authorities) CheckExists(ctx context.Context, name string) error {
	_, err := s.Get(ctx, name)
	return err
}

// IsActiveKey reports whether the named key of the keyring signs for an active issuer.
func (s *Authorities) IsActiveKey(ctx context.Context, key string) (bool, error) {
	name, _, _ := strings.Cut(key, "/keys/")
	issuer, err := s.Issuer(ctx, name)
	if fault.Is(err, fault.NotFound) {
		return false, nil
	}
	return err == nil && issuer.State == Active && strings.HasPrefix(key, issuer.Key), err
}
