// Package template reads tenants' certificate templates. A template builds on a built-in one, its base, and changes
// subject, names, keys, validity, usages or extensions.
//
// It refuses, with the line number, anything that would break a ring or could never be issued. The result depends only
// on the template and the request. Apply repeats the expansion of node names with the same function (Expand).
package template

import (
	"crypto/x509"
	"time"

	"github.com/cassandra-security-manager/csm/shared/algorithm"
)

// Document is a template as people write it, in YAML. What is left out is as in the base.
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

// Replaces says where the template is taken in place of its base without being asked for.
type Replaces struct {
	Clusters    []string `yaml:"clusters"`
	Authorities []string `yaml:"authorities"`
	// Regions are those of the issuing CA that signs.
	Regions []string `yaml:"regions"`
}

// Subject replaces attributes of the subject; each may hold variables.
type Subject struct {
	CommonName         string `yaml:"common_name"`
	Organization       Values `yaml:"organization"`
	OrganizationalUnit Values `yaml:"organizational_unit"`
	Country            Values `yaml:"country"`
	State              Values `yaml:"state"`
	Locality           Values `yaml:"locality"`
}

// Names adds names to those of the request, and leaves sorts of them out.
type Names struct {
	DNS  []string `yaml:"dns"`
	URIs []string `yaml:"uris"`
	// LeaveOut holds "dns", "ips" and "uris".
	LeaveOut []string `yaml:"leave_out"`
}

// Key limits the keys.
type Key struct {
	Algorithms []string `yaml:"algorithms"`
}

// Validity is the default, and the most that can be asked for.
type Validity struct {
	Default *time.Duration `yaml:"default"`
	Max     *time.Duration `yaml:"max"`
}

// Extensions are added; none is critical.
type Extensions struct {
	// Policies are the object identifiers of certificatePolicies (RFC 5280, 4.2.1.4).
	Policies []string `yaml:"policies"`
	// Text are extensions of the tenant's own, whose value is a UTF8String.
	Text []Text `yaml:"text"`
}

// Text is one of them; its value may hold variables.
type Text struct {
	OID   string `yaml:"oid"`
	Value string `yaml:"value"`
}

// Values are those of one attribute of the subject. A single value needs no brackets.
type Values []string

// UnmarshalText implements encoding.TextUnmarshaler.
func (v *Values) UnmarshalText(b []byte) error {
	*v = Values{string(b)}
	return nil
}

// Base is what a template needs to know of a built-in one.
type Base struct {
	Name               string
	Usages             []x509.ExtKeyUsage
	Validity, Max, Min time.Duration
	// Node: it is for the nodes of a ring. Their agents make keys of the algorithm Keys.
	Node bool
	Keys algorithm.Key
}

// Bases finds the built-in templates that others may stand on.
type Bases func(name string) (Base, bool)
