package keyringapi

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/localkek"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// unsealService receives the shares that other controllers forward.
type unsealService struct {
	clusterv1.UnimplementedUnsealServiceServer
	keeper *localkek.Keeper
}

func (d Deps) servePeers(r grpc.ServiceRegistrar) {
	clusterv1.RegisterUnsealServiceServer(r, unsealService{keeper: d.Keeper})
}

// GiveShare hands a share to the keeper.
func (s unsealService) GiveShare(ctx context.Context, r *clusterv1.GiveShareRequest) (*clusterv1.GiveShareResponse, error) {
	p, err := s.keeper.Give(ctx, r.GetActor(), r.GetShare(), r.GetDryRun())
	return &clusterv1.GiveShareResponse{Have: uint32(p.Have), Need: uint32(p.Need), Open: p.Open}, err
}

// giveWithin is the timeout for giving a share. The share is audited first, which may have to wait for an election.
const giveWithin = 15 * time.Second

// giveShare passes a share to the named controller, which may be this one.
func (d Deps) giveShare(ctx context.Context, controller, actor, share string, dryRun bool) (localkek.Progress, error) {
	ctx, cancel := context.WithTimeout(ctx, giveWithin)
	defer cancel()
	if controller == d.Keeper.Controller {
		return d.Keeper.Give(ctx, actor, share, dryRun)
	}
	conn, err := d.Env.Quorum.Dial(ctx, controller)
	if err != nil {
		return localkek.Progress{}, err
	}
	r, err := clusterv1.NewUnsealServiceClient(conn).GiveShare(ctx, &clusterv1.GiveShareRequest{Actor: actor, Share: share, DryRun: dryRun})
	return localkek.Progress{Have: int(r.GetHave()), Need: int(r.GetNeed()), Open: r.GetOpen()}, fault.FromGRPC(err)
}
