package ledger

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// archived is a certificate in a segment. The record's key is its seq, its time the expiry, and its body the DER.
type archived struct {
	clusterv1.ArchivedCertificate
	record archive.Record
}

// encodeArchived returns the record of a stored certificate, and its names as the ledger indexes them.
func encodeArchived(c *Certificate) (archive.Record, []string, error) {
	sum, err := fingerprint(c.Name)
	if err != nil {
		return archive.Record{}, nil, err
	}
	a := &clusterv1.ArchivedCertificate{Sha256: sum, Zone: c.Zone, Issuer: c.Issuer, Node: c.Node, Store: c.Store,
		Incarnation: c.Incarnation, Identity: c.Identity, Template: c.Template, TemplateVersion: c.TemplateVersion,
		Algorithm: c.Algorithm, Subject: c.Subject, Actor: c.Actor, Reason: uint32(c.Reason), Revision: c.Revision,
		RequestId: c.RequestID, NotBeforeMs: millis(c.NotBefore), RenewAtMs: millis(c.RenewAt), CreateMs: millis(c.CreateTime),
		RevokeMs: millis(c.RevokeTime)}
	a.Serial, _ = hex.DecodeString(c.Serial) // scanCertificate has encoded both
	a.KeySha256, _ = hex.DecodeString(c.KeySHA256)
	if parsed, err := c.Parsed(); err == nil {
		names := certificate.OfCertificate(parsed)
		a.CommonName = strings.ToLower(parsed.Subject.CommonName)
		for _, name := range slices.Concat(names.DNS, names.IPStrings(), names.URIs, []string{a.CommonName}) {
			if name = strings.ToLower(name); name != "" && !slices.Contains(a.Names, name) {
				a.Names = append(a.Names, name)
			}
		}
	}
	data, err := proto.Marshal(a)
	return archive.Record{Kind: archive.Certificates, Tenant: c.Tenant, Key: c.Recorded, Time: c.NotAfter, Terms: termsOf(a),
		Data: data, Body: c.DER}, a.Names, err
}

func millis(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

func decodeArchived(r archive.Record) (*archived, error) {
	a := &archived{record: r}
	if err := proto.Unmarshal(r.Data, &a.ArchivedCertificate); err != nil {
		return nil, fmt.Errorf("decode archived certificate %d: %w", r.Key, err)
	}
	return a, nil
}

func (a *archived) state() State {
	if a.RevokeMs != 0 {
		return Revoked
	}
	return Expired
}

// certificate returns the certificate without its DER and names.
func (a *archived) certificate() *Certificate {
	tenant := a.record.Tenant
	return &Certificate{Name: Name(tenant, a.Sha256), Tenant: tenant, Zone: a.Zone, Serial: hex.EncodeToString(a.Serial),
		Subject: a.Subject, Issuer: a.Issuer, Node: a.Node, Cluster: clusterOf(a.Node), Store: a.Store, Incarnation: a.Incarnation,
		Identity: a.Identity, Template: a.Template, TemplateVersion: a.TemplateVersion, Algorithm: a.Algorithm,
		KeySHA256: hex.EncodeToString(a.KeySha256), RequestID: a.RequestId, Actor: a.Actor, NotBefore: state.Time(a.NotBeforeMs),
		NotAfter: a.record.Time, RenewAt: state.Time(a.RenewAtMs), CreateTime: state.Time(a.CreateMs), State: a.state(),
		RevokeTime: state.Time(a.RevokeMs), Reason: Reason(a.Reason), Revision: a.Revision, Recorded: a.record.Key, Archived: true}
}

// The terms of a record are part of the segment format. A search may use only terms that every segment has.
const gramLength = 4

func termsOf(a *clusterv1.ArchivedCertificate) []string {
	terms := []string{prefixTerm("sha256", a.Sha256), prefixTerm("serial", a.Serial), prefixTerm("key", a.KeySha256),
		"issuer=" + a.Issuer, "cluster=" + clusterOf(a.Node), "node=" + a.Node, "identity=" + a.Identity, "template=" + a.Template}
	if a.RevokeMs != 0 {
		terms = append(terms, string(Revoked))
	}
	for _, name := range a.Names {
		terms = append(terms, gramsOf(name)...)
	}
	return terms
}

// prefixTerm uses the first four bytes, the shortest prefix that Filter.Text looks for.
func prefixTerm(field string, value []byte) string {
	return field + "=" + string(value[:min(len(value), 4)])
}

// gramsOf returns all substrings of gramLength bytes. A name that contains s has all those of s.
func gramsOf(s string) (grams []string) {
	for i := 0; i+gramLength <= len(s); i++ {
		grams = append(grams, s[i:i+gramLength])
	}
	return grams
}

// matcher is a Filter for archived certificates. It must select what Replicated.where selects; a test compares them.
type matcher struct {
	Filter
	key     []byte
	serials [][]byte
	text    textQuery
}

// newMatcher takes a filter that Replicated.where has accepted.
func newMatcher(f Filter) *matcher {
	m := &matcher{Filter: f, text: parseText(f.Text)}
	m.NamePrefix, m.NameContains = strings.ToLower(f.NamePrefix), strings.ToLower(f.NameContains)
	m.key, _ = hex.DecodeString(f.Key)
	if f.Serial != "" {
		m.serials, _ = ParseSerial(f.Serial)
	}
	return m
}

// mayMatch returns false if a segment with these terms holds no match.
func (m *matcher) mayMatch(terms archive.TermFilter) bool {
	has := func(field, value string) bool { return value == "" || terms.MayHave(field+"="+value) }
	hasSerial := func(serial []byte) bool { return terms.MayHave(prefixTerm("serial", serial)) }
	hasPrefix := func(r byteRange) bool { return terms.MayHave(prefixTerm(r.column, r.from)) }
	return has("issuer", m.Issuer) && has("cluster", m.Cluster) && has("node", m.Node) && has("identity", m.Identity) &&
		has("template", m.Template) && (m.State != Revoked || terms.MayHave(string(Revoked))) &&
		(m.Key == "" || terms.MayHave(prefixTerm("key", m.key))) &&
		(m.Serial == "" || slices.ContainsFunc(m.serials, hasSerial)) &&
		terms.MayHave(gramsOf(m.NamePrefix)...) && terms.MayHave(gramsOf(m.NameContains)...) &&
		(terms.MayHave(gramsOf(m.text.name)...) || slices.ContainsFunc(m.text.prefixes, hasPrefix) ||
			m.text.serial != nil && hasSerial(m.text.serial))
}

// match leaves the tenant to the choice of segments.
func (m *matcher) match(a *archived) bool {
	is := func(want, have string) bool { return want == "" || want == have }
	named := func(part string, test func(name, part string) bool) bool {
		return part == "" || slices.ContainsFunc(a.Names, func(name string) bool { return test(name, part) })
	}
	expiry := a.record.Time.UnixMilli()
	return is(m.Cluster, clusterOf(a.Node)) && is(m.Node, a.Node) && is(m.Identity, a.Identity) && is(m.Issuer, a.Issuer) &&
		is(m.Store, a.Store) && is(m.Template, a.Template) && is(string(m.State), string(a.state())) &&
		(m.Authority == "" || strings.HasPrefix(a.Issuer, m.Authority+"/issuers/")) && (!m.OfNodes || a.Node != "") &&
		(!m.OfApplications || a.Node == "" && a.record.Tenant != "") &&
		(!m.NoInternal || a.Template != "probe" && (a.Template != "application" || a.Actor != "system")) &&
		(m.Key == "" || bytes.Equal(m.key, a.KeySha256)) &&
		(m.Serial == "" || slices.ContainsFunc(m.serials, func(s []byte) bool { return bytes.Equal(s, a.Serial) })) &&
		(m.ExpiresBefore.IsZero() || expiry < m.ExpiresBefore.UnixMilli()) &&
		(m.ExpiresAfter.IsZero() || expiry > m.ExpiresAfter.UnixMilli()) &&
		named(m.NamePrefix, strings.HasPrefix) && named(m.NameContains, strings.Contains) &&
		(named(m.text.name, strings.Contains) || m.text.matchNumber(a)) && m.Scopes.contain(a)
}

func (t textQuery) matchNumber(a *archived) bool {
	return t.serial != nil && bytes.Equal(t.serial, a.Serial) || slices.ContainsFunc(t.prefixes, func(r byteRange) bool {
		value := a.Serial
		if r.column == "sha256" {
			value = a.Sha256
		}
		return bytes.Compare(value, r.from) >= 0 && bytes.Compare(value, r.to) < 0
	})
}

func (s *Scopes) contain(a *archived) bool {
	if s == nil || slices.Contains(s.Tenants, a.record.Tenant) {
		return true
	}
	if a.Node != "" {
		return slices.Contains(s.Clusters, clusterOf(a.Node))
	}
	return slices.ContainsFunc(s.Names[a.record.Tenant], func(pattern string) bool {
		return slices.ContainsFunc(a.Names, func(name string) bool {
			if strings.HasPrefix(pattern, "*.") {
				return strings.HasSuffix(name, pattern[1:])
			}
			return name == strings.ToLower(pattern)
		})
	})
}
