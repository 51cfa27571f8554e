package upkeep

import (
	"context"
	"crypto/x509"
	"encoding/hex"
	"time"

	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// renewalTime returns when two thirds of an identity's lifetime have passed. The end of its root may have cut that short.
func renewalTime(leaf *x509.Certificate) time.Time {
	return leaf.NotBefore.Add(leaf.NotAfter.Sub(leaf.NotBefore) * 2 / 3)
}

// identityRetry is the retry interval for a step that other controllers wait for. The loop cannot rely on a state
// change to wake it.
const identityRetry = 2 * time.Second

// identityLoop renews this controller's certificate at two thirds of its life, or if it is not valid yet.
// It also follows the system bundle.
func (u *Upkeep) identityLoop(ctx context.Context) error {
	w := u.Domain.Store.Watch("system/")
	defer w.Close()
	for {
		next := 12 * time.Hour
		if err := u.followBundle(ctx); err != nil {
			u.Logger.Warn("failed to follow the system bundle; trying again", "error", err)
			next = identityRetry
		}
		moves, err := u.hasTurn(ctx)
		if err != nil {
			u.Logger.Warn("failed to read which root signs identities; trying again", "error", err)
			next = identityRetry
		}
		leaf, now := u.Identity.Leaf(), time.Now()
		invalid := now.Before(leaf.NotBefore) || now.After(leaf.NotAfter)
		if due := renewalTime(leaf); moves || invalid || now.After(due) {
			if err := u.renewIdentity(ctx); err != nil {
				u.Logger.Warn("failed to renew this controller's certificate; trying again", "not_after", u.Identity.Leaf().NotAfter, "error", err)
				next = min(next, time.Minute)
				if moves || invalid {
					// Retry soon: agents and administrators reject an invalid certificate, and a rotation waits for
					// this controller.
					next = identityRetry
				}
			}
		} else {
			next = min(next, time.Until(due)+time.Second)
		}
		if !wait(ctx, w.C(), next) {
			return nil
		}
	}
}

// followBundle applies the trusted roots and cross-certificates in the state to every listener and dialler.
func (u *Upkeep) followBundle(ctx context.Context) error {
	w, err := u.Domain.SystemCA.DesiredRoots(ctx)
	if err != nil {
		return err
	}
	bundle, err := u.Domain.Authorities.SystemBundle(ctx)
	if err != nil {
		return err
	}
	var cross []*x509.Certificate
	if len(w.Cross) > 0 {
		if cross, err = datadir.ParseCertificates(w.Cross); err != nil {
			return err
		}
	}
	if len(bundle) == 0 || u.Identity.Follows(bundle, cross) {
		return nil
	}
	chain, _, err := u.Identity.Dir.ReadChain()
	if err != nil {
		return err
	}
	u.Logger.Info("the system bundle changed", "certificates", len(bundle))
	return u.Identity.Follow(chain, bundle, cross)
}

// hasTurn reports whether this controller must now get an identity from another root.
func (u *Upkeep) hasTurn(ctx context.Context) (bool, error) {
	w, err := u.Domain.SystemCA.DesiredRoots(ctx)
	if err != nil || !w.Moves(resource.Controller(u.Installation.Name)) {
		return false, err
	}
	return w.Due(identity.ControllerID(u.Installation.TrustDomain(), u.Installation.Name).String(), u.Identity.Leaf()), nil
}

func (u *Upkeep) renewIdentity(ctx context.Context) error {
	if err := u.Domain.JudgeClock(); err != nil {
		return err
	}

	csr, err := certificate.NewRequest(u.Identity.Key, certificate.Names{})
	if err != nil {
		return err
	}
	serial := u.Identity.Leaf().SerialNumber.Bytes()
	chain, bundle, err := u.issueController(ctx, u.Installation.Name, csr, "renew-"+hex.EncodeToString(serial[:min(len(serial), 12)]))
	if err != nil {
		return err
	}
	return u.Identity.Replace(chain, bundle)
}

// SignController signs the request of an approved joining controller. The request ID is derived from the key, so a
// retry gets the same certificate.
func (u *Upkeep) SignController(ctx context.Context, name string, csr []byte) (chain, bundle [][]byte, err error) {
	req, err := certificate.ParseTLSRequest(csr)
	if err != nil {
		return nil, nil, err
	}
	key, err := datadir.KeyHash(req.PublicKey)
	if err != nil {
		return nil, nil, err
	}
	return u.issueController(ctx, name, csr, "join-"+hex.EncodeToString(key[:16]))
}

func (u *Upkeep) issueController(ctx context.Context, name string, csr []byte, requestID string) (chain, bundle [][]byte, err error) {
	id := identity.ControllerID(u.Installation.TrustDomain(), name)
	return u.Domain.Issuance.IssueIdentity(ctx, id, csr, id.String(), requestID)
}
