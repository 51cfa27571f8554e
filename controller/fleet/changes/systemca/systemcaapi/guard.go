package systemcaapi

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Guard authenticates REST callers by their certificates of the system CA, and
// reports when their certificates are due for renewal.
type Guard struct {
	People *access.People
	// SystemCA records which certificates are in use.
	SystemCA *systemca.Rotations
	Clock    clockwork.Clock
}

// Authenticate returns the caller that a verified client certificate belongs to.
func (g Guard) Authenticate(ctx context.Context, leaf *x509.Certificate, id identity.ID) (*rest.Principal, error) {
	a, err := g.People.Authenticate(ctx, leaf, id)
	if err != nil {
		return nil, err
	}
	if g.Clock.Now().Before(leaf.NotAfter) { // a refused renewal must not count as a use
		g.People.NoteUse(id.Path)
	}
	g.SystemCA.Use(id.String(), sha256.Sum256(leaf.Raw))
	return &rest.Principal{Actor: id.String(), Subject: rest.CertificateSubject(id.Path), Name: a.Name,
		Method:  rest.ByCertificate,
		Expires: leaf.NotAfter, DependsOn: []string{a.Name}, Leaf: leaf}, nil
}

// RenewalDue reports whether the caller should renew: a third of the certificate's lifetime has passed, or another root
// of the system CA signs now. It is false for a holder who cannot renew.
func (g Guard) RenewalDue(ctx context.Context, who *rest.Principal) bool {
	if fails, _ := g.SystemCA.KeyFails(); fails { // each command of csm would wait for the HSM
		return false
	}
	if holder, ok := g.People.Holder(ctx, who); !ok || !g.Clock.Now().Before(g.People.RenewUntil(holder, who.Leaf.NotAfter)) {
		return false
	}
	life := who.Leaf.NotAfter.Sub(who.Leaf.NotBefore)
	if g.Clock.Now().After(who.Leaf.NotBefore.Add(life / 3)) {
		return true
	}
	w, err := g.SystemCA.DesiredRoots(ctx)
	return err == nil && w.Signing != nil && !bytes.Equal(w.Signing.Certificate.SubjectKeyId, who.Leaf.AuthorityKeyId)
}
