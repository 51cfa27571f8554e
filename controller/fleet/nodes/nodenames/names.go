package nodenames

import (
	"encoding/json"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Normalise returns the canonical form in which names are compared and stored. It refuses names that are not valid in a
// certificate.
func (n Names) Normalise() (Names, error) {
	c, err := certificate.ParseNames(n.DNS, n.IPs, nil)
	if err != nil {
		return Names{}, err
	}
	return Names{DNS: c.DNS, IPs: c.IPStrings()}, nil
}

// Certificate converts the names to the form that issuers take.
func (n Names) Certificate() (certificate.Names, error) {
	return certificate.ParseNames(n.DNS, n.IPs, nil)
}

// Empty reports whether there are no names.
func (n Names) Empty() bool { return len(n.DNS)+len(n.IPs) == 0 }

// Wire converts the names to a protobuf message.
func (n Names) Wire() *agentv1.Names { return &agentv1.Names{Dns: n.DNS, Ips: n.IPs} }

// FromWire reads names from a message.
func FromWire(w *agentv1.Names) Names { return Names{DNS: w.GetDns(), IPs: w.GetIps()} }

// Column encodes the names as JSON for the state.
func (n Names) Column() (string, error) {
	b, err := json.Marshal(n)
	return string(b), err
}

// FromColumn decodes the result of Column.
func FromColumn(column string) (n Names, err error) {
	if err := json.Unmarshal([]byte(column), &n); err != nil {
		return Names{}, fault.Wrap(err, fault.Internal, "bad-row", "names in the state cannot be read")
	}
	return n, nil
}

// Names are the subject alternative names of a node's certificates: DNS names in lower case and addresses in canonical
// form. Each list is sorted and has no duplicates. The issuer adds the node's SPIFFE ID.
type Names struct {
	DNS []string `json:"dns,omitempty" doc:"DNS names"`
	IPs []string `json:"ips,omitempty" doc:"IP addresses"`
}
