package node

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/externalca"
	"github.com/cassandra-security-manager/csm/agent/install"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// minOrderedLife is the least remaining lifetime with which the certificate of another CA is installed.
const minOrderedLife = 10 * time.Minute

func (sh *shared) externalCAFile() externalca.File { return externalca.In(sh.folder.Dir()) }

// saveServedRoots keeps the target's roots of other CAs, so that the agent can verify its CQL port without a controller.
func (mv *mover) saveServedRoots() {
	mv.mu.Lock()
	roots := mv.target.GetServedRoots()
	mv.mu.Unlock()

	err := mv.externalCAFile().AddRoots(roots)
	if errors.Is(err, externalca.ErrDamaged) {
		mv.log.Error("the keys of open orders are lost; the agent sets their file aside, and orders again", "error", err)
		err = cmp.Or(mv.externalCAFile().SetAside(), mv.externalCAFile().AddRoots(roots))
	}
	if err != nil {
		mv.log.Error("failed to save the roots of the CQL port's CA", "error", err)
	}
}

// hasLostClient reports whether the store holds its ordered certificate, but the agent has none to connect to its port.
func (mv *mover) hasLostClient(s *cassandra.Store) bool {
	served := servedSum(mv.targetOf(s.Name))
	if served == nil || !bytes.Equal(served, mv.factsOf(s.Name).LeafSha256) {
		return false
	}

	has, err := mv.externalCAFile().HasClient()
	return !has && err == nil // saveServedRoots logs the error
}

// awaitsCQL reports whether another store has yet to be taken over with a certificate of another CA.
func (mv *mover) awaitsCQL(s *cassandra.Store) bool {
	mv.mu.Lock()
	defer mv.mu.Unlock()

	return slices.ContainsFunc(mv.target.GetStores(), func(t *agentv1.StoreTarget) bool {
		return t.Store != s.Name && t.TrustOnly && t.Signing != nil
	})
}

// orderedKey returns the key with this SHA-256 from the state folder or the keystore, or nil.
func (mv *mover) orderedKey(s *cassandra.Store, sum []byte) (crypto.Signer, error) {
	if key, err := mv.externalCAFile().Key(sum); key != nil || err != nil {
		return key, err
	}

	return installedKey(s, sum), nil
}

// installedKey returns nil if the keystore has another key, or cannot be read. The store's facts report that.
func installedKey(s *cassandra.Store, sum []byte) crypto.Signer {
	installed, err := install.Certificate(s)
	if err != nil || !bytes.Equal(externalca.KeySum(installed.Leaf.PublicKey), sum) {
		return nil
	}
	key, _ := installed.PrivateKey.(crypto.Signer)
	return key
}

// hasLostOrderKey reports whether the agent lacks the key of the open order, or of the certificate to install.
func (mv *mover) hasLostOrderKey(s *cassandra.Store) bool {
	g := mv.targetOf(s.Name).GetSigning()
	sum := g.GetOpenKeySha256()
	if len(sum) == 0 {
		chain, err := certificate.ParseChain(g.GetChain())
		if err != nil || bytes.Equal(fingerprint(chain[0].Raw), mv.factsOf(s.Name).LeafSha256) {
			return false
		}
		sum = externalca.KeySum(chain[0].PublicKey)
	}

	key, err := mv.orderedKey(s, sum)
	return key == nil && err == nil
}

// order sends a request for the target's ticket. It saves the key first.
func (mv *mover) order(ctx context.Context, s *cassandra.Store) error {
	g := mv.targetOf(s.Name).GetSigning()
	if g == nil {
		return fault.New(fault.Stale, "no-target", "the target went away")
	}

	key, err := mv.externalCAFile().KeyFor(g.Ticket, s.KeyAlgorithm(algorithm.Key(g.KeyAlgorithm)))
	if err != nil {
		return err
	}
	csr, err := orderRequest(key, g)
	if err != nil {
		return err
	}

	err = mv.call(ctx, mv.o.ClaimFor, func(ctx context.Context, c agentv1.AgentServiceClient) error {
		_, err := c.PlaceOrder(ctx, &agentv1.PlaceOrderRequest{Store: s.Name, Ticket: g.Ticket, Csr: csr})
		return err
	})
	if err == nil {
		mv.placed = g.Ticket
	}
	return err
}

func orderRequest(key crypto.Signer, g *agentv1.Signing) ([]byte, error) {
	names, err := certificate.ParseNames(g.Dns, g.Ips, nil)
	if err != nil {
		return nil, err
	}

	template := &x509.CertificateRequest{Subject: pkix.Name{CommonName: g.CommonName}, RawSubject: g.Subject, DNSNames: names.DNS}
	if template.IPAddresses, _, err = names.X509(); err != nil {
		return nil, err
	}
	return certificate.CreateRequest(template, key)
}

// useOrdered makes the plan install the target's certificate of another CA. CSM's certificate becomes the agent's client
// certificate, because no port accepts the other one.
func (mv *mover) useOrdered(ctx context.Context, s *cassandra.Store, t *agentv1.StoreTarget, p *install.Plan) error {
	if s.ExternalCA == "" {
		return fault.New(fault.Refused, "store-shared", "store %s also serves the internode port, so no other CA may sign for it", s.Name).
			Do("run `csm cluster secure`")
	}
	chain, err := certificate.ParseChain(t.Signing.Chain)
	if err != nil {
		return err
	}
	key, err := mv.orderedKey(s, externalca.KeySum(chain[0].PublicKey))
	if err != nil {
		return err
	}
	if key == nil {
		return fault.New(fault.Stale, "order-key-lost", "the key of the ordered certificate is lost").Do("wait: the agent orders again")
	}

	mv.saveServedRoots()
	if err := mv.issue(ctx, s, t, p); err != nil {
		return err
	}
	if err := s.ExternalCA.AddClient(p.Key, p.Chain); err != nil {
		return err
	}

	p.Key, p.Chain, p.Ordered, p.MinRemaining = key, chain, true, minOrderedLife
	return nil
}

// servedSum returns the SHA-256 of the leaf that a target has from another CA, or nil.
func servedSum(t *agentv1.StoreTarget) []byte {
	if chain := t.GetSigning().GetChain(); len(chain) > 0 {
		return fingerprint(chain[0])
	}
	return nil
}
