package cli

import (
	"bytes"
	"context"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"os"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/shared/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/identity"
)

// login holds the caller's credentials: the pin of the system CA, and a client certificate with its key.
type login struct {
	context Context
	trust   trust
	// config is the file of the contexts.
	config string
	// pair is nil without a client certificate.
	pair atomic.Pointer[tls.Certificate]
	// asked ensures that renewal is tried only once.
	asked atomic.Bool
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

// renewLogin replaces the client certificate in its file with a newer one for the same key. A failure does not stop the
// current command: there are weeks left to retry, and the controller explains what to do once the certificate has
// expired.
func (c *client) renewLogin(ctx context.Context) {
	pair := c.login.pair.Load()
	if pair == nil || !c.login.asked.CompareAndSwap(false, true) {
		return
	}
	old := pair.Leaf
	err := c.exchange(ctx, pair)
	switch left := old.NotAfter.Sub(c.g.Now()); {
	case err == nil:
		c.g.Detail("renewed the client certificate in %s", c.login.context.Auth.Cert)
	case left > 0 && left < old.NotAfter.Sub(old.NotBefore)/3:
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
	if err := c.login.replace([]byte(got.Certificate), []byte(got.CACertificates)); err != nil {
		return err
	}
	c.dial()
	return nil
}

// replace replaces the certificates in the login file, keeps any key in it, and loads the result.
func (l *login) replace(chain, roots []byte) error {
	certs, err := certificate.DecodePEM(chain)
	if err != nil {
		return err
	}
	if len(certs) == 0 || !certificate.SameKey(certs[0].PublicKey, l.pair.Load().Leaf.PublicKey) {
		return fault.New(fault.Internal, "another-key", "the controller answered with a certificate of another key")
	}
	path := l.context.Auth.Cert
	old, err := os.ReadFile(path)
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "login-file", "%s cannot be read", path)
	}
	if err := atomicfile.Update(path, bytes.Join([][]byte{otherBlocks(old), chain, roots}, nil)); err != nil {
		return fault.Wrap(err, fault.Invalid, "login-file", "%s cannot be written", path).
			Do("give your user write access to the file and its folder")
	}
	if err := l.load(); err != nil {
		return err
	}
	return l.follow(certs[0], roots)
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

// follow updates the context's pin to the root that signed the new certificate, because the old root is soon untrusted
// after a rotation. It does so only if the current pin came from the context. The roots can be trusted because they
// came from a controller that was verified with the old pin.
func (l *login) follow(leaf *x509.Certificate, roots []byte) error {
	all, err := certificate.DecodePEM(roots)
	if err != nil {
		return err
	}
	for _, root := range all {
		if l.context.CAPin == "" || leaf.CheckSignatureFrom(root) != nil || identity.Pin(root) == l.context.CAPin {
			continue
		}
		contexts, err := loadContexts(l.config)
		if err != nil {
			return err
		}
		if i, ok := contexts.find(l.context.Name); ok && contexts.Contexts[i].CAPin == l.context.CAPin {
			contexts.Contexts[i].CAPin = identity.Pin(root)
			return contexts.save(l.config)
		}
	}
	return nil
}
