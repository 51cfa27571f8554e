// Package rehearsal builds the request that a node's agent will make, for issuance.Rehearse. Nothing of it is ever certified.
package rehearsal

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CSR stands in for an agent's request. Its key is of the type that agents generate.
var CSR = sync.OnceValues(func() ([]byte, error) {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		return nil, err
	}
	return certificate.NewRequest(key, certificate.Names{})
})

// Renewal is the next certificate of one store of a node.
type Renewal struct {
	Node, UID                string
	Incarnation              uint64
	Authority, Region, Store string
	Names                    nodenames.Names
}

// Request returns the request for the renewal.
func (n Renewal) Request(ctx context.Context, authorities *authority.Authorities) (issuance.Request, error) {
	domain, err := authorities.TrustDomain(ctx)
	if err != nil {
		return issuance.Request{}, fmt.Errorf("read the trust domain: %w", err)
	}

	r := issuance.Request{RequestID: "rehearsal", Actor: identity.AgentID(domain, n.UID, n.Incarnation).String(),
		Tenant: resource.Segment(n.Node, "tenants"), Authority: n.Authority, Region: n.Region, Template: registry.TemplateNode,
		Node: n.Node, Incarnation: n.Incarnation, Store: n.Store}
	if r.CSR, err = CSR(); err != nil {
		return r, fmt.Errorf("make a request: %w", err)
	}

	uri := identity.NodeID(domain, r.Tenant, resource.Segment(n.Node, "clusters"), resource.Last(n.Node))
	r.Names, err = certificate.ParseNames(n.Names.DNS, n.Names.IPs, []string{uri.String()})
	return r, err
}
