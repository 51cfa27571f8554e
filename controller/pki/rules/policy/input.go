package policy

import (
	"time"

	"cel.dev/cel-go/cel"
)

// Input is what a rule can look at: each field with a tag is a variable.
type Input struct {
	Tenant    string
	Authority string
	// Region is that of the issuing CA that signs.
	Region string
	// Names and Subject of the certificate.
	Names    Names
	Subject  Subject
	Key      Key
	Template Template
	Validity time.Duration
	Node     Node
	Cluster  string
	Caller   Caller
	Previous Previous
	// Reason that the caller gave.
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
	// Algorithm is a name of the catalogue: "P-384".
	Algorithm string `cel:"algorithm"`
	// Certificates counts the certificates that were issued for this key before.
	Certificates int64 `cel:"certificates"`
}

// Template is what the certificate is made by. Base is the built-in one.
type Template struct {
	Name    string   `cel:"name"`
	Base    string   `cel:"base"`
	Version int64    `cel:"version"`
	Usages  []string `cel:"usages"`
}

// Node is empty for what is not a certificate of a node.
type Node struct {
	Name       string `cel:"name"`
	Datacenter string `cel:"datacenter"`
	Rack       string `cel:"rack"`
	// Cassandra is its version.
	Cassandra string `cel:"cassandra"`
}

// Caller is the requester: an agent or a person.
type Caller struct {
	Kind string `cel:"kind"`
	Name string `cel:"name"`
}

// Previous is the newest certificate that was issued before for the same store of the node, or for the same common name.
type Previous struct {
	Exists   bool      `cel:"exists"`
	Template string    `cel:"template"`
	State    string    `cel:"state"`
	SameKey  bool      `cel:"same_key"`
	Created  time.Time `cel:"created"`
	Expires  time.Time `cel:"expires"`
}

// variables give an Input to CEL.
type variables struct{ in *Input }

// Parent implements cel.Activation.
func (variables) Parent() cel.Activation { return nil }

// ResolveName implements cel.Activation.
func (v variables) ResolveName(name string) (any, bool) {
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
