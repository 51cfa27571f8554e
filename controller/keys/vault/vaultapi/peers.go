package vaultapi

import (
	"context"
	"slices"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// service serves requests from other controllers.
type service struct {
	clusterv1.UnimplementedVaultServiceServer
	local *Local
}

func (d Deps) servePeers(r grpc.ServiceRegistrar) {
	clusterv1.RegisterVaultServiceServer(r, service{local: d.Local})
}

// VaultStatus reports the last known state.
func (s service) VaultStatus(context.Context, *clusterv1.VaultStatusRequest) (*clusterv1.VaultStatusResponse, error) {
	return s.local.status(), nil
}

// VaultTest tries the login, the seal and each key.
func (s service) VaultTest(ctx context.Context, r *clusterv1.VaultTestRequest) (*clusterv1.VaultTestResponse, error) {
	return s.local.runChecks(ctx, r)
}

// VaultReseal rewraps the key-encryption key.
func (s service) VaultReseal(_ context.Context, r *clusterv1.VaultResealRequest) (*clusterv1.VaultResealResponse, error) {
	return s.local.resealKEK(r)
}

// localClient implements the peer client with direct calls to this controller.
type localClient struct{ local *Local }

func (s localClient) VaultStatus(context.Context, *clusterv1.VaultStatusRequest, ...grpc.CallOption) (*clusterv1.VaultStatusResponse,
	error) {
	return s.local.status(), nil
}

func (s localClient) VaultTest(ctx context.Context, r *clusterv1.VaultTestRequest, _ ...grpc.CallOption) (*clusterv1.VaultTestResponse,
	error) {
	return s.local.runChecks(ctx, r)
}

func (s localClient) VaultReseal(_ context.Context, r *clusterv1.VaultResealRequest,
	_ ...grpc.CallOption) (*clusterv1.VaultResealResponse, error) {
	return s.local.resealKEK(r)
}

func (d Deps) clientFor(ctx context.Context, controller string) (clusterv1.VaultServiceClient, error) {
	if controller == d.Local.Controller {
		return localClient{d.Local}, nil
	}
	conn, err := d.Members.Dial(ctx, controller)
	if err != nil {
		return nil, err
	}
	return clusterv1.NewVaultServiceClient(conn), nil
}

// controllerNames returns the names of the approved controllers, sorted.
func (d Deps) controllerNames(ctx context.Context) (names []string, err error) {
	all, err := d.Members.Members(ctx)
	for _, m := range slices.DeleteFunc(slices.Clone(all), func(m consensus.Member) bool { return !m.Trusted() }) {
		names = append(names, m.Name)
	}
	slices.Sort(names)
	return names, err
}

// askAll calls ask for all controllers concurrently, and returns the results sorted by controller name.
func askAll[T any](ctx context.Context, d Deps, ask func(ctx context.Context, controller string) T) ([]T, error) {
	names, err := d.controllerNames(ctx)
	if err != nil {
		return nil, err
	}
	out := make([]T, len(names))
	var wg panics.WaitGroup
	for i, name := range names {
		wg.Go(func() { out[i] = ask(ctx, name) })
	}
	wg.Wait()
	return out, nil
}
