package hsm

import (
	"bytes"
	"context"
	"crypto"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/keyuri"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

var _ keyring.Finder = (*Tokens)(nil)

// maxPublics limits the public keys that a private key is tried against, because each try costs a signature.
const maxPublics = 16

// Find looks for the private key that a PKCS#11 URI names, first in this controller's tokens and then in those of the others.
func (s *Tokens) Find(ctx context.Context, uri string, among []crypto.PublicKey) (crypto.PublicKey, []byte, error) {
	if len(among) > maxPublics {
		return nil, nil, fault.New(fault.Invalid, "long-chain", "the chain has more than %d certificates", maxPublics).
			Do("give only the certificate of the CA and those above it")
	}
	publics := make([][]byte, len(among))
	for i, public := range among {
		var err error
		if publics[i], err = certificate.EncodePublicKey(public); err != nil {
			return nil, nil, fault.Wrap(err, fault.Invalid, "bad-key", "the public key of a certificate cannot be encoded")
		}
	}
	key, err := s.FindHere(ctx, uri, publics)
	if fault.HasReason(err, "no-such-key") && s.peers != nil {
		if other, elsewhere := s.peers.Find(ctx, uri, publics); !fault.HasReason(elsewhere, "no-such-key") {
			key, err = other, elsewhere
		}
	}
	if err != nil {
		return nil, nil, err
	}
	i := slices.IndexFunc(publics, func(spki []byte) bool { return bytes.Equal(spki, key.Public) })
	if i < 0 || len(key.ID) > wire.MaxID {
		return nil, nil, fault.New(fault.Internal, "bad-key", "the token answered with a key that was not asked for")
	}
	return among[i], key.ID, nil
}

// FindHere is like Find, for this controller's tokens only. It fails with reason "no-such-key" if none has the key.
func (s *Tokens) FindHere(ctx context.Context, text string, publics [][]byte) (wire.Key, error) {
	uri, err := keyuri.Parse(text)
	if err != nil {
		return wire.Key{}, err
	}
	failed := fault.New(fault.NotFound, "no-such-key", "no token that is ready holds the private key of this URI%s", s.statesText()).
		Do("compare the URI with `csm key hsm list -o wide` and `csm key hsm keys TOKEN`")
	r := wire.FindRequest{ID: []byte(uri.ID), Label: uri.Object, Publics: publics}
	for _, t := range s.tokens {
		h := t.helperFor(nil)
		if h == nil || !uri.MatchesToken(h.info.Label, h.info.Serial, h.info.Manufacturer, h.info.Model) {
			continue
		}
		began := time.Now()
		var out wire.Found
		err := t.call(ctx, h, "Find", r, &out, openTimeout)
		if err == nil {
			err = t.recordResult(h, out.Key.Public, out.Problem)
		}
		s.notifyObservers(Use{Token: t.cfg.Name, Operation: "find", Purpose: keyring.PurposeOf(ctx), Public: out.Key.Public,
			Took: time.Since(began), Err: err})
		switch {
		case err == nil:
			return out.Key, nil
		case isClass(err, wire.Refused):
			failed = fault.Wrap(err, fault.Invalid, "key-mismatch", "the key in token %s cannot sign for this CA", t.cfg.Name).
				Do("name the private key of the CA, which must be allowed to sign, and give the CA's own certificate")
		case !isClass(err, wire.Missing):
			failed = fault.Wrap(err, fault.Unavailable, "hsm-failed", "token %s failed to find the key", t.cfg.Name).
				Do("see `csm key hsm list`")
		}
	}
	return wire.Key{}, failed
}
