// Package template compiles tenants' certificate templates. A template extends a built-in one, its base, and changes
// the subject, names, keys, validity, usages or extensions.
// It refuses, with the line number, anything that would break a ring or could never be issued. The result depends only
// on the template and the request. Apply repeats the expansion of node names with the same function, Expand.
package template

import (
	"crypto/x509"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// Document is the YAML form of a template. Omitted fields keep the value of the base.
type Document struct {
	Description string     `yaml:"description"`
	Base        string     `yaml:"base"`
	Replaces    Replaces   `yaml:"replaces"`
	Subject     Subject    `yaml:"subject"`
	Names       Names      `yaml:"names"`
	Key         Key        `yaml:"key"`
	Validity    Validity   `yaml:"validity"`
	Usages      []string   `yaml:"usages"`
	Extensions  Extensions `yaml:"extensions"`
	// Signatures is "classical" for certificates without the post-quantum signature of a hybrid authority.
	Signatures string `yaml:"signatures"`
}

// Replaces says where the template is used automatically in place of its base.
type Replaces struct {
	Clusters    []string `yaml:"clusters"`
	Authorities []string `yaml:"authorities"`
	// Regions is matched against the region of the issuing CA that signs.
	Regions []string `yaml:"regions"`
}

// Subject replaces attributes of the subject. Each value may contain variables.
type Subject struct {
	CommonName         string `yaml:"common_name"`
	Organization       Values `yaml:"organization"`
	OrganizationalUnit Values `yaml:"organizational_unit"`
	Country            Values `yaml:"country"`
	State              Values `yaml:"state"`
	Locality           Values `yaml:"locality"`
}

// Names adds names to those of the request, or removes whole kinds of them.
type Names struct {
	DNS  []string `yaml:"dns"`
	URIs []string `yaml:"uris"`
	// LeaveOut may contain "dns", "ips" and "uris".
	LeaveOut []string `yaml:"leave_out"`
	// Wildcards lets a request ask for names such as *.example.com. It is nil if the key is absent.
	Wildcards *bool `yaml:"wildcards"`
}

// Key restricts the key algorithms.
type Key struct {
	Algorithms []string `yaml:"algorithms"`
}

// Validity sets the default and the maximum validity.
type Validity struct {
	Default *time.Duration `yaml:"default"`
	Max     *time.Duration `yaml:"max"`
}

// Extensions lists the extensions to add. None is critical.
type Extensions struct {
	// Policies are the object identifiers of certificatePolicies (RFC 5280, 4.2.1.4).
	Policies []string `yaml:"policies"`
	// Text lists the tenant's own extensions, whose value is a UTF8String.
	Text []Text `yaml:"text"`
}

// Text is an extension with a text value, which may contain variables.
type Text struct {
	OID   string `yaml:"oid"`
	Value string `yaml:"value"`
}

// Values holds the values of one subject attribute. In YAML, a single value needs no brackets.
type Values []string

// UnmarshalText implements encoding.TextUnmarshaler.
func (v *Values) UnmarshalText(b []byte) error {
	*v = Values{string(b)}
	return nil
}

// Base describes a built-in template.
type Base struct {
	Name               string
	Usages             []x509.ExtKeyUsage
	Validity, Max, Min time.Duration
	// Node is true if the template is for the nodes of a ring. Their agents generate keys of the algorithm Keys.
	Node bool
	Keys algorithm.Key
}

// Bases looks up a built-in template that others may extend.
type Bases func(name string) (Base, bool)
