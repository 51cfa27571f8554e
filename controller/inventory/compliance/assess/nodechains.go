package assess

import (
	"cmp"
	"context"
	"net"
	"time"

	ringreadiness "github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/inventory/served"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// NodeChains is the source of the chains that managed nodes serve. The CAs in a node's truststores are trusted for it.
func NodeChains(store state.Viewer, f *registry.Fleet, reports ringreadiness.Sources) Source {
	return func(ctx context.Context, tenant string, now time.Time, take func(*Subject)) error {
		validator, err := scan.NewValidator(ctx, store, tenant, now)
		if err != nil {
			return err
		}
		return eachCluster(ctx, f, tenant, func(c *registry.Cluster) error {
			ports, err := reports.Ports(ctx, c.Name, now)
			for _, p := range ports {
				take(describeNodeChain(ctx, validator, p))
			}
			return err
		})
	}
}

func describeNodeChain(ctx context.Context, v *served.Validator, p ringreadiness.Port) *Subject {
	service, node := string(p.Result.Service), resource.Short(p.Node)
	s := &Subject{Kind: catalog.Chain, Resource: p.Node + "/ports/" + service, Label: service + " port of " + node, Exposure: holdsData,
		Source: "agent of " + node, Observed: p.Observed, Unknown: p.Unknown, Gone: p.Result.Encryption == probe.Plaintext}
	var anchors [][]byte
	for _, c := range p.Anchors {
		anchors = append(anchors, c.Raw)
	}
	host, _, _ := net.SplitHostPort(p.Address)
	verdict := validate(ctx, v.Trusting(anchors), host, p.Result.Chains())
	if isSelfSigned(p.Result.Chain) { // such a node's truststore holds its own certificate
		verdict.Untrusted = []string{"the node's certificate is self-signed"}
	}
	describeChain(s, host, verdict)
	s.Missing = map[string]string{"name_problems": "the certificate lacks the node's address"}
	if !s.Gone && (len(p.Result.Chain) == 0 || !p.Result.AllKeyTypes) {
		s.Unknown = cmp.Or(s.Unknown, p.Result.Problem, "the agent has not reported each certificate that the port serves")
	}
	return s
}

func isSelfSigned(chain [][]byte) bool {
	if len(chain) == 0 {
		return false
	}
	leaf, err := probe.ParseCertificate(chain[0])
	return err == nil && certificate.SelfIssued(leaf)
}
