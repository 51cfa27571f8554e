package systemapi

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// peerTimeout limits the wait for the conditions of another controller.
const peerTimeout = 3 * time.Second

func (d Deps) servePeers(r grpc.ServiceRegistrar) {
	clusterv1.RegisterConditionServiceServer(r, conditionService{d: d})
}

type conditionService struct {
	clusterv1.UnimplementedConditionServiceServer
	d Deps
}

func (s conditionService) ListOwnConditions(ctx context.Context, _ *clusterv1.ListOwnConditionsRequest) (
	*clusterv1.ListOwnConditionsResponse, error,
) {
	own := slices.DeleteFunc(s.d.Health.ConditionsForPeer(ctx), func(c health.Condition) bool {
		return c.Resource != resource.Controller(s.d.Env.Controller) && c.Kind().Observer != health.Witness
	})
	encoded, err := json.Marshal(append(own, s.d.shareConditions()...))
	return &clusterv1.ListOwnConditionsResponse{Conditions: encoded}, err
}

// slowConditions returns what the slower checks and the other controllers add to the known conditions. A follower's problem, such
// as the certificate of its API port, is thus reported whichever controller answers or leads.
func (d Deps) slowConditions(ctx context.Context, members []consensus.MemberStatus, known []health.Condition) (
	out []health.Condition, unanswered []string,
) {
	peers := d.Env.Quorum.Peers()
	found, answered := make([][]health.Condition, len(peers)), make([]bool, len(peers))
	var wg panics.WaitGroup
	for i, peer := range peers {
		if slices.ContainsFunc(members, func(m consensus.MemberStatus) bool { return m.Name == peer && m.Reachable }) {
			wg.Go(func() { found[i], answered[i] = d.askPeer(ctx, peer) })
		}
	}
	out = d.Health.Diagnose(ctx)
	wg.Wait()
	for i, peer := range peers {
		if !answered[i] {
			unanswered = append(unanswered, peer)
		}
		for _, c := range found[i] {
			same := func(k health.Condition) bool { return k.Type == c.Type && k.Resource == c.Resource }
			if !slices.ContainsFunc(known, same) && !slices.ContainsFunc(out, same) {
				out = append(out, c)
			}
		}
	}
	return out, unanswered
}

// askPeer returns the own conditions of a controller.
func (d Deps) askPeer(ctx context.Context, peer string) (own []health.Condition, answered bool) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	conn, err := d.Env.Quorum.Dial(ctx, peer)
	if err != nil {
		return nil, false
	}
	reply, err := clusterv1.NewConditionServiceClient(conn).ListOwnConditions(ctx, &clusterv1.ListOwnConditionsRequest{})
	if err != nil || json.Unmarshal(reply.Conditions, &own) != nil {
		return nil, false
	}
	return own, true
}
