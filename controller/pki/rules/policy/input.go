package policy

import (
	"time"

	"cel.dev/cel-go/cel"
)

// Input holds the facts that a rule can read. Each field is a CEL variable.
type Input struct {
	Tenant    string
	Authority string
	// Region is the region of the issuing CA that signs.
	Region string
	// Names and Subject are those that the certificate would carry.
	Names    Names
	Subject  Subject
	Key      Key
	Template Template
	Validity time.Duration
	Node     Node
	Cluster  string
	Caller   Caller
	Previous Previous
	// Reason is the reason that the caller gave.
	Reason string
	Now    time.Time
}

// Names are the subject alternative names.
type Names struct {
	DNS  []string `cel:"dns"`
	IPs  []string `cel:"ips"`
	URIs []string `cel:"uris"`
}

// Subject is the distinguished name.
type Subject struct {
	CommonName         string   `cel:"common_name"`
	Organization       []string `cel:"organization"`
	OrganizationalUnit []string `cel:"organizational_unit"`
}

// Key is the public key.
type Key struct {
	// Algorithm is an algorithm.Key, such as "P-384".
	Algorithm string `cel:"algorithm"`
	// Certificates counts the earlier certificates for this key.
	Certificates int64 `cel:"certificates"`
}

// Template describes the certificate's template. Base is the built-in template that it extends.
type Template struct {
	Name    string   `cel:"name"`
	Base    string   `cel:"base"`
	Version int64    `cel:"version"`
	Usages  []string `cel:"usages"`
}

// Node describes the certificate's node. It is empty for other certificates.
type Node struct {
	Name       string `cel:"name"`
	Datacenter string `cel:"datacenter"`
	Rack       string `cel:"rack"`
	// Cassandra is the node's Cassandra version.
	Cassandra string `cel:"cassandra"`
}

// Caller is the requester: an agent or a person.
type Caller struct {
	Kind string `cel:"kind"`
	Name string `cel:"name"`
}

// Previous is the newest earlier certificate for the same store of the node, or for the same common name.
type Previous struct {
	Exists   bool      `cel:"exists"`
	Template string    `cel:"template"`
	State    string    `cel:"state"`
	SameKey  bool      `cel:"same_key"`
	Created  time.Time `cel:"created"`
	Expires  time.Time `cel:"expires"`
}

// activation exposes an Input to CEL.
type activation struct{ in *Input }

// Parent implements cel.Activation.
func (activation) Parent() cel.Activation { return nil }

// ResolveName implements cel.Activation.
func (v activation) ResolveName(name string) (any, bool) {
	in := v.in
	switch name {
	case "tenant":
		return in.Tenant, true
	case "authority":
		return in.Authority, true
	case "region":
		return in.Region, true
	case "names":
		return &in.Names, true
	case "subject":
		return &in.Subject, true
	case "key":
		return &in.Key, true
	case "template":
		return &in.Template, true
	case "validity":
		return in.Validity, true
	case "node":
		return &in.Node, true
	case "cluster":
		return in.Cluster, true
	case "caller":
		return &in.Caller, true
	case "previous":
		return &in.Previous, true
	case "reason":
		return in.Reason, true
	case "now":
		return in.Now, true
	}
	return nil, false
}
