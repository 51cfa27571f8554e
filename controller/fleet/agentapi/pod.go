package agentapi

import (
	"context"
	"crypto/sha256"
	"crypto/x509"

	"github.com/cassandra-security-manager/csm/controller/fleet/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/pods"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// joinByPod admits a Kubernetes pod by its service account token.
func (s *Server) joinByPod(ctx context.Context, r *agentv1.JoinRequest, csr *x509.CertificateRequest) (joining.Joined, string, error) {
	host, _ := s.peerOf(ctx)
	p := pods.Pods{Store: s.Store, Log: s.Log, Clock: s.Clock}
	spec := joining.JoinSpec{Token: string(r.Evidence), Key: keyHash(csr), Cluster: r.Cluster, Agent: r.Agent, Instance: r.Instance, Peer: host}
	j, err := p.Join(ctx, spec, nodenames.FromWire(r.Names))
	if fault.HasReason(err, "pod-token-unknown") { // another controller may have just stored the rule
		if err = s.Linearize(ctx); err == nil {
			j, err = p.Join(ctx, spec, nodenames.FromWire(r.Names))
		}
	}
	// The token is not part of the request ID, because the kubelet may replace it between two attempts.
	return j, joinID(sha256.Sum256([]byte(j.UID)), spec.Key), err
}
