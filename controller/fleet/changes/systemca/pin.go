package systemca

import (
	"context"

	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Pin returns the pin of the root that signs identities now, or "" if it cannot be read.
func (r *Rotations) Pin(ctx context.Context) string {
	w, err := r.DesiredRoots(ctx)
	if err != nil || w.Signing == nil {
		return ""
	}
	return identity.Pin(w.Signing.Certificate)
}
