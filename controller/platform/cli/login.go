package cli

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/tls"
	"encoding/pem"
	"math"
	"os"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// login holds the caller's credentials: the pin of the system CA, and a client certificate with its key.
type login struct {
	context Context
	trust   trust
	// config is the file of the contexts.
	config string
	// pair is nil without a client certificate.
	pair atomic.Pointer[tls.Certificate]
	// nextTry is the Unix time before which csm neither renews the certificate nor warns about it again.
	nextTry atomic.Int64
}

func newLogin(c Context, env func(string) string) (*login, error) {
	t, err := newTrust(c)
	if err != nil {
		return nil, err
	}
	l := &login{context: c, trust: t, config: configPath(env)}
	return l, l.load()
}

func (l *login) load() error {
	if l.context.Auth.Cert == "" && l.context.Auth.Key == "" {
		return nil
	}
	pair, err := tls.LoadX509KeyPair(l.context.Auth.Cert, l.context.Auth.Key)
	if err != nil {
		return fault.Wrap(err, fault.Unauthenticated, "no-client-certificate", "the client certificate of the context cannot be used").
			Do("check auth.cert and auth.key of context %q", l.context.Name)
	}
	l.pair.Store(&pair)
	return nil
}

// tls returns the configuration for connections to controllers.
func (l *login) tls(now func() time.Time) *tls.Config {
	var own func() (*tls.Certificate, error)
	if pair := l.pair.Load(); pair != nil {
		own = func() (*tls.Certificate, error) { return pair, nil }
	}
	return l.trust.tls(own, now)
}

func (l *login) expired(now time.Time) bool {
	pair := l.pair.Load()
	return pair != nil && now.After(pair.Leaf.NotAfter)
}

const (
	// expiryNotice is the last third of a client certificate's lifetime.
	expiryNotice = 10 * 24 * time.Hour
	// retryRenewal matters to commands that keep running, such as a gateway.
	retryRenewal = time.Hour
)

// takeTurn returns true at most once in retryRenewal.
func (l *login) takeTurn(now time.Time) bool {
	next := l.nextTry.Load()
	return now.Unix() >= next && l.nextTry.CompareAndSwap(next, now.Add(retryRenewal).Unix())
}

// warnOfExpiry is for a client certificate that the controller has not offered to renew.
func (c *client) warnOfExpiry() {
	pair, now := c.login.pair.Load(), c.g.Now()
	if pair != nil && pair.Leaf.NotAfter.Sub(now) < expiryNotice && c.login.takeTurn(now) {
		c.g.Say("warning: your client certificate expires %s and cannot be renewed; "+
			"run `csm-controller admin add %s --out FILE` on a controller",
			pair.Leaf.NotAfter.UTC().Format(time.DateOnly), pair.Leaf.Subject.CommonName)
	}
}

// renewLogin replaces the client certificate in its file with a newer one for the same key. A failure does not stop the
// current command: there are weeks left to retry, and the controller explains what to do once the certificate has
// expired.
func (c *client) renewLogin(ctx context.Context) {
	pair := c.login.pair.Load()
	if pair == nil || !c.login.takeTurn(c.g.Now()) {
		return
	}
	old := pair.Leaf
	err := c.exchange(ctx, pair)
	switch left := old.NotAfter.Sub(c.g.Now()); {
	case err == nil:
		c.g.Detail("renewed the client certificate in %s", c.login.context.Auth.Cert)
	case fault.HasReason(err, "login-file-old-root"):
		c.g.Say("warning: %s", fault.From(err).Error())
	case left > 0 && left < expiryNotice, left <= 0 && fault.HasReason(err, "login-file"):
		c.g.Say("warning: the client certificate expires %s and was not renewed: %s", old.NotAfter.UTC().Format(time.DateOnly),
			fault.From(err).Error())
	default:
		c.g.Detail("the client certificate was not renewed: %s", fault.From(err).Error())
	}
}

func (c *client) exchange(ctx context.Context, pair *tls.Certificate) error {
	key, ok := pair.PrivateKey.(crypto.Signer)
	if !ok {
		return fault.New(fault.Invalid, "no-signer", "the key of the client certificate cannot sign")
	}
	csr, err := certificate.NewRequest(key, certificate.Names{})
	if err != nil {
		return err
	}
	request := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr})
	got, _, err := sendPlain(ctx, c, op.RenewIdentity(api.RenewIdentityRequest{CSR: string(request)}))
	if err != nil {
		return err
	}
	chain, err := certificate.DecodePEM([]byte(got.Certificate))
	if err != nil {
		return err
	}
	if len(chain) == 0 || !certificate.SameKey(chain[0].PublicKey, pair.Leaf.PublicKey) {
		return fault.New(fault.Internal, "another-key", "the controller answered with a certificate of another key")
	}
	roots, err := certificate.DecodePEM([]byte(got.CACertificates))
	if err != nil {
		return err
	}
	err = c.login.save(got.Certificate + got.CACertificates)
	// An unsaved certificate is a last resort: its use tells a rotation of the system CA that the holder has moved.
	if err == nil || pair.Leaf.NotAfter.Sub(c.g.Now()) < expiryNotice {
		c.login.pair.Store(&tls.Certificate{Certificate: certificate.Raw(chain), PrivateKey: key, Leaf: chain[0]})
		c.dial()
	}
	if err != nil && !bytes.Equal(chain[0].AuthorityKeyId, pair.Leaf.AuthorityKeyId) {
		err = fault.New(fault.Invalid, "login-file-old-root",
			"your client certificate stops working when its root of the system CA is retired, and was not renewed: %v", err)
	}
	return cmp.Or(err, c.login.movePin(chain[0], roots))
}

// save replaces the certificates in the login file, and keeps any key in it.
func (l *login) save(certificates string) error {
	path := l.context.Auth.Cert
	old, err := os.ReadFile(path)
	if err == nil {
		err = atomicfile.Update(path, append(otherBlocks(old), certificates...))
	}
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "login-file", "%s cannot be written", path).
			Do("give your user write access to the file and its folder")
	}
	return nil
}

// otherBlocks returns the PEM blocks that are not certificates, such as a key.
func otherBlocks(data []byte) (out []byte) {
	for {
		var b *pem.Block
		if b, data = pem.Decode(data); b == nil {
			return out
		}
		if b.Type != "CERTIFICATE" {
			out = append(out, pem.EncodeToMemory(b)...)
		}
	}
}

// Present makes a session from OpenAnonymous use an application's certificate. It is no login, so the client does not renew it.
func (s *Session) Present(pair *tls.Certificate) {
	s.Client.login.nextTry.Store(math.MaxInt64)
	s.Client.login.pair.Store(pair)
	s.Client.connections().CloseIdleConnections()
	s.Client.dial()
}
