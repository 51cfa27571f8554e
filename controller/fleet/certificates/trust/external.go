package trust

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxAnchors bounds the external anchors of one cluster.
const maxAnchors = 32

// Anchor is a CA of a trust domain. Kind "authority" is an anchor of the cluster's authority, which nodes must trust.
// Kind "external" is a CA that CSM does not own, whose certificates nodes may use to join. CSM never adds an external
// anchor to a truststore and never removes one.
type Anchor struct {
	Name        string          `json:"name"`
	TrustDomain string          `json:"trustDomain"`
	Kind        string          `json:"kind" enum:"authority,external"`
	SHA256      string          `json:"sha256"`
	Subject     string          `json:"subject"`
	NotAfter    time.Time       `json:"notAfter" doc:"end of the CA certificate itself"`
	State       string          `json:"state" enum:"active,expired"`
	Owner       string          `json:"owner,omitempty"`
	Reason      string          `json:"reason,omitempty"`
	Rule        *nodenames.Rule `json:"rule,omitempty" doc:"which names a node may get without a person's approval"`
	Expires     time.Time       `json:"expireTime,omitzero" doc:"joining by it ends then"`
	Creator     string          `json:"creator,omitempty"`
	Created     time.Time       `json:"createTime,omitzero"`
	Revision    uint64          `json:"revision"`
	PEM         string          `json:"pem"`

	// Cluster and Certificate are for callers that verify chains.
	Cluster     string            `json:"-"`
	Certificate *x509.Certificate `json:"-"`
}

// TrustDomain holds the anchors of one cluster.
type TrustDomain struct {
	Name     string   `json:"name"`
	Cluster  string   `json:"cluster"`
	Version  uint64   `json:"bundleVersion"`
	Anchors  []Anchor `json:"anchors"`
	Revision uint64   `json:"revision"`
}

// AnchorSpec describes an external CA to register.
type AnchorSpec struct {
	Certificate *x509.Certificate
	Owner       string
	Reason      string
	Expires     time.Time
	Rule        nodenames.Rule
}

// Check returns an error if the anchor cannot be registered as given.
func (s AnchorSpec) Check(now time.Time) error {
	switch c := s.Certificate; {
	case c == nil:
		return fault.New(fault.Invalid, "no-anchor", "no certificate is given").Do("give the CA certificate in PEM")
	// A version 1 root has no extension that marks it as a CA. Java and OpenSSL accept it as an anchor, so some rings
	// use one.
	case (!c.IsCA || !c.BasicConstraintsValid) && (c.Version >= 3 || !certificate.SelfSigned(c)):
		return fault.New(fault.Refused, "anchor-not-ca", "%s is no CA certificate", certificate.Subject(c)).
			Do("register the CA that signed the nodes' certificates, not one of them")
	case !now.Before(c.NotAfter):
		return fault.New(fault.Refused, "anchor-expired", "the CA certificate of %s expired on %s", certificate.Subject(c),
			c.NotAfter.UTC().Format(time.DateOnly)).
			Do("join these nodes by tokens: `csm cluster join-command`")
	case s.Owner == "":
		return fault.New(fault.Invalid, "no-owner", "an anchor that is not ours needs an owner").
			Do("add --owner: the team or person who runs that CA")
	case s.Reason == "":
		return fault.NoReason()
	case !s.Expires.After(now):
		return fault.New(fault.Invalid, "bad-expiry", "the registration needs an end that lies ahead").
			Do("add --expires, like 720h or 2027-01-31")
	}
	return nil
}

// Read fills in the anchor's fields from its certificate.
func (a *Anchor) Read(der []byte) error {
	sum := sha256.Sum256(der)
	a.SHA256 = fleetdb.HexText(sum[:])
	a.Name = resource.Anchor(a.TrustDomain, a.SHA256)
	c, err := x509.ParseCertificate(der)
	if err != nil {
		return nil // list the anchor even if it cannot be parsed
	}
	a.Certificate, a.Subject, a.NotAfter, a.PEM = c, certificate.Subject(c), c.NotAfter.UTC(), string(certificate.EncodePEM(c))
	return nil
}

// NoAnchor returns the error for an external anchor that does not exist.
func NoAnchor(name string) error {
	return fault.New(fault.NotFound, "no-anchor", "there is no external anchor %.300q", name).Do("see `csm cluster trust get`")
}

func applyAddExternalAnchor(a *state.Apply, c *clusterv1.AddExternalAnchor) (*clusterv1.Empty, error) {
	var trustDomain string
	var held int
	if ok, err := state.Found(a.QueryRow(`SELECT trust_domain, (SELECT count(*) FROM external_anchors e WHERE e.cluster = c.name) FROM clusters c WHERE name = ?`,
		c.Cluster).
		Scan(&trustDomain, &held)); err != nil {
		return nil, err
	} else if !ok {
		return nil, fleetdb.NoCluster(c.Cluster)
	}
	sum := sha256.Sum256(c.Der)
	name := resource.Anchor(trustDomain, fleetdb.HexText(sum[:]))
	rule, err := json.Marshal(nodenames.RuleFromWire(c.Rule))
	switch {
	case err != nil:
		return nil, err
	case c.ExpiresMs <= a.Now.UnixMilli():
		return nil, fault.New(fault.Invalid, "bad-expiry", "the registration would have ended before it began")
	case held >= maxAnchors:
		return nil, fault.New(fault.Exhausted, "too-many-anchors", "%s has %d external anchors, at most %d are kept",
			resource.Short(c.Cluster), held, maxAnchors).
			Do("remove one that is no longer needed: `csm cluster trust remove-anchor`")
	}
	now := a.Now.UnixMilli()
	if _, err := a.Exec(`INSERT INTO external_anchors (name, trust_domain, cluster, sha256, der, owner, reason, rule, expires_ms, creator, created_ms, revision)
		VALUES (?,?,?,?,?,?,?,?,?,?,?,?) ON CONFLICT (name) DO UPDATE SET owner = excluded.owner, reason = excluded.reason, rule = excluded.rule,
		expires_ms = excluded.expires_ms, creator = excluded.creator, revision = excluded.revision`,
		name, trustDomain, c.Cluster, sum[:], c.Der, c.Owner, c.Reason, string(rule), c.ExpiresMs, a.Envelope.GetActor(),
		now, a.Index); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, name)
	a.Touch(state.Updated, trustDomain)
	return &clusterv1.Empty{}, nil
}

func applyRemoveExternalAnchor(a *state.Apply, c *clusterv1.RemoveExternalAnchor) (*clusterv1.Empty, error) {
	res, err := a.Exec(`DELETE FROM external_anchors WHERE name = ?`, c.Name)
	if err != nil {
		return nil, err
	}
	if n, err := res.RowsAffected(); err != nil || n == 0 {
		if err != nil {
			return nil, err
		}
		return nil, NoAnchor(c.Name)
	}
	a.Touch(state.Deleted, c.Name)
	a.Touch(state.Updated, resource.Parent(c.Name))
	return &clusterv1.Empty{}, nil
}
