package orders

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/slow"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxTurnWait leaves a test the time for the slowest signer to sign and to revoke.
const maxTurnWait = slow.Limit - 2*signer.MaxTimeout

// Trial is the result of Test.
type Trial struct {
	Problems []signer.Problem
	Notes    []string
	// Leaf is nil unless the CA has signed.
	Leaf *x509.Certificate
	// End is that of the whole chain, or of the leaf if it has problems.
	End time.Time
}

func (t *Trial) fail(err error) {
	f := fault.From(err)
	t.Problems = append(t.Problems, signer.Problem{Message: f.Message, Remedy: f.Remedy})
}

// Test finds what keeps an authority's signer from signing for a cluster. It compares the CA's settings with the names of all
// nodes, if it can read them. It then has the CA sign a throwaway key with the names of the first active node, and revokes the result.
func (s *Service) Test(ctx context.Context, name, cluster string) (t Trial, _ error) {
	settings, err := s.Settings(ctx, name)
	if err != nil {
		return t, err
	}
	if settings.Signer == signer.Person {
		return t, fault.New(fault.Refused, "signer-is-person", "a person signs for %s, so CSM has nothing to call", resource.Last(name)).
			Do("check the first certificate with `csm ca answer %s FILE --dry-run`", resource.Last(name))
	}
	names, err := s.clusterNames(ctx, settings, cluster)
	if err != nil {
		return t, err
	}

	waiting, cancel := context.WithTimeout(ctx, maxTurnWait)
	defer cancel()
	done, err := s.turns.take(waiting, name)
	if err != nil {
		return t, err
	}
	defer done()

	if err := s.permitFor(ctx, name, names.node); err != nil {
		t.fail(err)
		return t, nil
	}
	ca, err := s.reach(ctx, settings)
	if err != nil {
		t.fail(err)
		return t, nil
	}

	if inspector, ok := ca.(signer.Inspector); ok {
		t.Problems, err = inspector.Inspect(ctx, names.all, algorithm.Key(settings.KeyAlgorithm), settings.AllowWeak)
		if err != nil {
			t.Notes = append(t.Notes, "the role's settings were not checked: "+fault.From(err).Message)
		}
	}
	if len(t.Problems) > 0 || state.OnlyTries(ctx) {
		return t, nil
	}
	return t, s.trySigning(ctx, settings, ca, names.first, &t)
}

// trialNames holds the names of all enrolled nodes. first holds those of node, which is active.
type trialNames struct {
	node       string
	first, all certificate.Names
}

func (s *Service) clusterNames(ctx context.Context, settings Settings, cluster string) (t trialNames, _ error) {
	type node struct{ name, agent, names string }

	err := s.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		nodes, err := state.Collect(ctx, q, func(r state.Scanner) (n node, _ error) { return n, r.Scan(&n.name, &n.agent, &n.names) },
			`SELECT n.name, a.state, n.names FROM nodes n JOIN agents a USING (uid, incarnation)
			WHERE n.cluster = ? AND a.state <> ? ORDER BY n.name`, cluster, fleetdb.Revoked)
		if err != nil {
			return err
		}

		for _, n := range nodes {
			held, err := NamesFor(ctx, q, settings, cluster, n.names)
			if err != nil {
				return err
			}
			names, err := held.Certificate()
			if err != nil {
				return err
			}

			t.all.DNS, t.all.IPs = append(t.all.DNS, names.DNS...), append(t.all.IPs, names.IPs...)
			if t.first.Empty() && n.agent == fleetdb.Active {
				t.node, t.first = n.name, names
			}
		}
		return nil
	})

	if err == nil && t.first.Empty() {
		err = fault.New(fault.Refused, "no-names", "no active node of %.63s has names to ask for", resource.Last(cluster)).
			Do("let the nodes join first; with --dns-only they need a DNS name")
	}
	return t, err
}

func (s *Service) trySigning(ctx context.Context, settings Settings, ca signer.Signer, names certificate.Names, t *Trial) error {
	terms, err := s.terms(ctx, settings)
	if err != nil {
		return err
	}
	if terms.CSR, err = throwawayRequest(settings, names); err != nil {
		return err
	}

	answer := ca.Sign(ctx, signer.Request{ID: "test-" + rand.Text(), CSR: terms.CSR})
	if answer.Outcome == signer.Pending {
		t.Notes = append(t.Notes, "the CA answers later, so no certificate was checked; withdraw the request "+answer.Cookie+" there")
		return nil
	}
	if answer.Outcome != signer.Issued {
		if signer.IsVault(settings.Signer) && answer.Outcome == signer.Rejected {
			answer.Remedy = "correct the role, and the controllers' policy"
		}
		t.Problems = []signer.Problem{{Message: answer.Problem, Remedy: cmp.Or(answer.Remedy, "see the log of the CA")}}
		return nil
	}

	terms.Now = s.Clock.Now()
	v := signer.Check(answer.Certificates, terms)
	if t.Problems, t.Leaf = v.Problems, v.Leaf; v.Leaf == nil {
		return nil
	}

	if t.End = v.Leaf.NotAfter; len(v.Problems) == 0 {
		t.End = v.End()
		next := signer.OrderAt(settings.Signer, terms.Now, t.End, 0)
		t.Notes = append(t.Notes, "a node would order its successor by "+next.UTC().Format(time.RFC3339))
	}
	if err := ca.Revoke(ctx, v.Leaf, ledger.Superseded.String()); err != nil {
		t.Notes = append(t.Notes, "the trial certificate was not revoked, so revocations will not be forwarded: "+fault.From(err).Message)
	}
	return nil
}

func throwawayRequest(s Settings, names certificate.Names) (*x509.CertificateRequest, error) {
	key, err := algorithm.Generate(algorithm.Key(s.KeyAlgorithm), rand.Reader)
	if err != nil {
		return nil, err
	}

	template := &x509.CertificateRequest{Subject: pkix.Name{CommonName: signer.CommonName(names)}, DNSNames: names.DNS}
	if template.IPAddresses, _, err = names.X509(); err != nil {
		return nil, err
	}
	if template.RawSubject, err = s.EncodeSubject(names); err != nil {
		return nil, err
	}
	der, err := certificate.CreateRequest(template, key)
	if err != nil {
		return nil, err
	}
	return certificate.ParseRequest(der)
}
