package orders

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Settings say how an authority without keys gets its certificates.
type Settings struct {
	Authority, Signer  string
	AllowWeak, DNSOnly bool
	KeyAlgorithm       string
	// Subject is a signer.Subject as text.
	Subject    string
	AddedNames signer.AddedNames
	Revision   uint64
	// requestsChanged is the revision that last changed the subject or the kind of key.
	requestsChanged uint64
}

// outdates reports whether an order's request was made for earlier settings.
func (s Settings) outdates(o Order) bool { return o.Placed < s.requestsChanged }

// EncodeSubject returns the subject of a request for these names in DER, or nil if that is only the common name.
func (s Settings) EncodeSubject(names certificate.Names) ([]byte, error) {
	subject, err := signer.ParseSubject(s.Subject)
	if err != nil {
		return nil, fmt.Errorf("read the subject of %s: %w", s.Authority, err)
	}
	return subject.Encode(signer.CommonName(names))
}

// ReadSettings returns the settings of an authority's signer.
func ReadSettings(ctx context.Context, q state.Querier, name string) (s Settings, _ error) {
	var added string
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT name, signer, allow_weak, dns_only, key_algorithm, revision,
		subject, added_names, requests_changed FROM signers WHERE name = ?`, name).
		Scan(&s.Authority, &s.Signer, &s.AllowWeak, &s.DNSOnly, &s.KeyAlgorithm, &s.Revision, &s.Subject, &added, &s.requestsChanged))
	if err == nil && !found {
		err = fault.New(fault.NotFound, "no-signer", "%.200s has no signer", resource.Last(name)).
			Do("pin your CA's root and name its signer with `csm ca set-signer`")
	}

	s.AddedNames = strings.Fields(added)
	return s, err
}

func applySetSigner(a *state.Apply, c *clusterv1.SetSigner) (*clusterv1.Empty, error) {
	if _, err := authority.InState(a.Context(), a.Querier(), c.Authority); err != nil {
		return nil, err
	}
	before, err := ReadSettings(a.Context(), a.Querier(), c.Authority)
	if err != nil && !fault.Is(err, fault.NotFound) {
		return nil, err
	}

	// A cookie means nothing to another signer, so that one gets the request.
	if _, err := a.Exec(`UPDATE signer_orders SET state = ?1, cookie = '', problem = '', remedy = '', attempts = 0, due_ms = 0, revision = ?2
		WHERE authority = ?3 AND state IN (?1, ?4) AND ?5 <> (SELECT signer FROM signers WHERE name = ?3)`,
		Open, a.Index, c.Authority, Pending, c.Signer); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT OR REPLACE INTO signers (name, signer, allow_weak, dns_only, key_algorithm, revision) VALUES (?,?,?,?,?,?)`,
		c.Authority, c.Signer, state.Flag(c.AllowWeak), state.Flag(c.DnsOnly), c.KeyAlgorithm, a.Index); err != nil {
		return nil, err
	}

	if err := setRequests(a, c, before); err != nil {
		return nil, err
	}

	a.Record(signerSet.On(c.Authority).With("signer", c.Signer).With("allowWeak", strconv.FormatBool(c.AllowWeak)).
		With("dnsOnly", strconv.FormatBool(c.DnsOnly)).
		With("keyAlgorithm", c.KeyAlgorithm).With("subject", c.Subject).With("allowNames", strings.Join(c.AllowNames, " ")))
	a.Touch(state.Updated, c.Authority)
	a.Touch(state.Signalled, Signal)
	fleetdb.SignalTarget(a, resource.Parent(c.Authority))
	return &clusterv1.Empty{}, nil
}

func setRequests(a *state.Apply, c *clusterv1.SetSigner, before Settings) error {
	changed := before.requestsChanged
	if before.Subject != c.Subject || before.KeyAlgorithm != c.KeyAlgorithm {
		changed = a.Index
	}

	_, err := a.Exec(`UPDATE signers SET subject = ?, added_names = ?, requests_changed = ? WHERE name = ?`,
		c.Subject, strings.Join(c.AllowNames, " "), changed, c.Authority)
	return err
}
