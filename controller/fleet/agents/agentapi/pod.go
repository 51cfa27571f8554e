package agentapi

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/pods"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// refusedWithoutCommand are the reasons for which no command records a pod's refusal in the audit log.
var refusedWithoutCommand = []string{"pod-token-unknown", "pod-token-invalid", "pod-name-uncovered", "no-names", "issuer-unreachable"}

// joinByPod admits a Kubernetes pod by its service account token.
func (s *Server) joinByPod(ctx context.Context, r *agentv1.JoinRequest, csr *x509.CertificateRequest) (joining.Joined, string, error) {
	host, _ := s.peerOf(ctx)
	p := pods.Pods{Store: s.Store, Log: s.Log, Clock: s.Clock, Issuers: &s.podIssuers}
	spec := joining.JoinSpec{Token: string(r.Evidence), Key: keyHash(csr), Cluster: r.Cluster, Agent: r.Agent, Instance: r.Instance, Peer: host}
	j, err := p.Join(ctx, spec, nodenames.FromWire(r.Names))
	if fault.HasReason(err, "pod-token-unknown") { // another controller may have just stored the rule
		if err = s.Linearize(ctx); err == nil {
			j, err = p.Join(ctx, spec, nodenames.FromWire(r.Names))
		}
	}
	if err != nil && slices.Contains(refusedWithoutCommand, fault.From(err).Reason) {
		e := Denied.On("").Failed(err).With("request", agentv1.AgentService_Join_FullMethodName).With("cluster", r.Cluster)
		e.Result, e.Actor, e.Source = events.Denied, "anonymous", host
		s.Events.Record(ctx, e)
	}
	// The token is not part of the request ID, because the kubelet may replace it between two attempts.
	return j, joinID(sha256.Sum256([]byte(j.UID)), spec.Key), err
}
