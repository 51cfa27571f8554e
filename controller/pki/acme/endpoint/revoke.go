package endpoint

import (
	"context"
	"crypto"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// subscriberReasons leave out those that only a CA can know.
var subscriberReasons = []ledger.Reason{ledger.Unspecified, ledger.KeyCompromise, ledger.AffiliationChanged, ledger.Superseded,
	ledger.CessationOfOperation}

// searchedOrders is how many of an account's newest orders can authorize it to revoke another account's certificate.
const searchedOrders = 100

// fromACME keeps ACME clients away from the certificates of nodes and of other callers.
func fromACME(c *ledger.Certificate) bool { return strings.HasPrefix(c.Actor, acme.ActorPrefix) }

func noCertificate() error {
	return fault.New(fault.NotFound, "no-certificate", "this tenant has not issued the certificate by ACME, or it has expired").
		Do("use the directory that issued it, or `csm certificate`")
}

// revoke implements RFC 8555, 7.6.
func (e *Endpoint) revoke(ctx context.Context, q *request) (response, error) {
	var in struct {
		Certificate string
		Reason      ledger.Reason
	}
	if err := q.decode(&in); err != nil {
		return response{}, err
	}
	if !slices.Contains(subscriberReasons, in.Reason) {
		return response{}, badRequest("badRevocationReason", "the reason %d is not one of 0, 1, 3, 4 and 5", uint32(in.Reason))
	}
	der, err := base64.RawURLEncoding.DecodeString(in.Certificate)
	if err != nil {
		return response{}, malformed("the certificate is not DER in base64url")
	}
	sum := sha256.Sum256(der)
	c, err := e.Ledger.Get(ledger.OptionalBodies(ctx), ledger.Name(q.directory.Tenant, sum[:]))
	if fault.Is(err, fault.NotFound) || err == nil && !fromACME(c) {
		err = noCertificate()
	}
	if err != nil {
		return response{}, err
	}
	c.DER = der // it has the same SHA-256, so a revocation does not wait for Cassandra
	if err := e.checkMayRevoke(ctx, q, c, in.Reason); err != nil {
		return response{}, err
	}
	if c.State == ledger.Revoked && !in.Reason.Graver(c.Reason) {
		return response{}, badRequest("alreadyRevoked", "the certificate is already revoked")
	}
	actor := q.account.Actor()
	if q.account.ID == "" {
		actor += "certificate-key"
	}
	// A request that the certificate's key has signed proves its possession. The block comes first, so that a retry repeats it.
	if q.account.ID == "" && in.Reason == ledger.KeyCompromise {
		block := state.Proposal{Actor: actor, Tenant: c.Tenant, Command: &clusterv1.BlockKey{Certificate: c.Name}}
		if _, err := e.Env.Log.Propose(ctx, block); err != nil {
			return response{}, err
		}
	}
	_, err = e.Issuance.Revoke(approval.Exempt(ctx), c.Name, in.Reason, actor) // a holder can always give up its certificate
	return response{}, err
}

func (e *Endpoint) checkMayRevoke(ctx context.Context, q *request, c *ledger.Certificate, reason ledger.Reason) error {
	if q.account.ID == "" {
		leaf, err := c.Parsed()
		if err != nil {
			return err
		}
		if key, ok := q.key.Key.(interface{ Equal(crypto.PublicKey) bool }); !ok || !key.Equal(leaf.PublicKey) {
			return unauthorized("the request is not signed by the certificate's key")
		}
		return nil
	}
	if c.Actor == q.account.Actor() {
		return nil
	}
	if reason == ledger.KeyCompromise { // it blocks the key, which this account has not shown to hold
		return unauthorized("only the certificate's own account or its key can report a key compromise")
	}
	proved, err := e.hasProvedNamesOf(ctx, q, c)
	if err == nil && !proved {
		return unauthorized("the certificate is another account's; sign with its key, or first validate all its names in this directory")
	}
	return err
}

func (e *Endpoint) hasProvedNamesOf(ctx context.Context, q *request, c *ledger.Certificate) (bool, error) {
	original, err := e.read.Order(ctx, c.RequestID)
	if fault.Is(err, fault.NotFound) {
		return false, nil
	} else if err != nil || original.Directory != q.directory.Name {
		return false, err
	}
	ids, err := e.read.RecentOrders(ctx, q.account.ID, e.Env.Clock.Now(), searchedOrders)
	if err != nil {
		return false, err
	}
	missing := original.Names()
	for _, id := range ids {
		o, err := e.read.Order(ctx, id)
		if err != nil {
			return false, err
		}
		for _, z := range o.Authorizations {
			missing = slices.DeleteFunc(missing, func(name string) bool { return z.Name == name && z.Status == acme.Valid })
		}
	}
	return len(missing) == 0, nil
}
