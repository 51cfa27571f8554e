package consensus

import (
	"context"
	"testing"

	"google.golang.org/grpc"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

type defectiveService struct {
	clusterv1.UnimplementedConditionServiceServer
}

func (defectiveService) ListOwnConditions(context.Context, *clusterv1.ListOwnConditionsRequest) (
	*clusterv1.ListOwnConditionsResponse, error,
) {
	panic("a defect")
}

func TestAPanicInAPeersServiceFailsOnlyTheCall(t *testing.T) {
	t.Parallel()
	all := newWorld(t).cluster("a", "b")
	all[1].node.ServePeers(func(r grpc.ServiceRegistrar) { clusterv1.RegisterConditionServiceServer(r, defectiveService{}) })

	conn, err := all[0].node.Dial(t.Context(), "b")
	if err != nil {
		t.Fatalf("connect to b: %v", err)
	}
	_, err = clusterv1.NewConditionServiceClient(conn).ListOwnConditions(t.Context(), &clusterv1.ListOwnConditionsRequest{})

	wantReason(t, fault.FromGRPC(err), fault.Internal, "panic")
	all[1].mustWrite("after-the-panic")
}
