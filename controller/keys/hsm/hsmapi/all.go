package hsmapi

import (
	"context"
	"strings"
	"sync"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// localClient implements tokenAdmin with direct calls to this controller.
type localClient struct{ Service }

func (l localClient) HSMTokens(ctx context.Context, r *clusterv1.HSMTokensRequest, _ ...grpc.CallOption) (*clusterv1.HSMTokensResponse,
	error) {
	return l.Service.HSMTokens(ctx, r)
}

func (l localClient) HSMKeys(ctx context.Context, r *clusterv1.HSMKeysRequest, _ ...grpc.CallOption) (*clusterv1.HSMKeysResponse, error) {
	return l.Service.HSMKeys(ctx, r)
}

func (l localClient) HSMTest(ctx context.Context, r *clusterv1.HSMTestRequest, _ ...grpc.CallOption) (*clusterv1.HSMTestResponse, error) {
	return l.Service.HSMTest(ctx, r)
}

func (l localClient) HSMActivate(ctx context.Context, r *clusterv1.HSMActivateRequest,
	_ ...grpc.CallOption) (*clusterv1.HSMActivateResponse, error) {
	return l.Service.HSMActivate(ctx, r)
}

// tokenAdmin holds the calls that administrators can make to any controller's tokens.
type tokenAdmin interface {
	HSMTokens(context.Context, *clusterv1.HSMTokensRequest, ...grpc.CallOption) (*clusterv1.HSMTokensResponse, error)
	HSMKeys(context.Context, *clusterv1.HSMKeysRequest, ...grpc.CallOption) (*clusterv1.HSMKeysResponse, error)
	HSMTest(context.Context, *clusterv1.HSMTestRequest, ...grpc.CallOption) (*clusterv1.HSMTestResponse, error)
	HSMActivate(context.Context, *clusterv1.HSMActivateRequest, ...grpc.CallOption) (*clusterv1.HSMActivateResponse, error)
}

func (p *Peers) adminClient(ctx context.Context, controller string, own *hsm.Tokens) (tokenAdmin, error) {
	if controller == p.self {
		return localClient{Service{Tokens: own}}, nil
	}
	return p.dial(ctx, controller)
}

// resolveToken splits CONTROLLER.TOKEN and returns a client for the controller. Both parts may contain dots, so it
// matches against the known controllers.
func (p *Peers) resolveToken(ctx context.Context, name string, own *hsm.Tokens) (tokenAdmin, string, error) {
	all, err := p.members.Members(ctx)
	if err != nil {
		return nil, "", err
	}
	for _, m := range all {
		if token, found := strings.CutPrefix(name, m.Name+"."); found {
			a, err := p.adminClient(ctx, m.Name, own)
			return a, token, err
		}
	}
	return nil, "", fault.New(fault.NotFound, "no-token", "there is no token %.127q", name).
		Do("list them with `csm key hsm list`: a name is CONTROLLER.TOKEN")
}

// Tokens describes the tokens of all controllers. A controller that does not answer gets one entry with the state
// "unreachable".
func (p *Peers) Tokens(ctx context.Context, own *hsm.Tokens) (out []Token, err error) {
	all, err := p.members.Members(ctx)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var mu sync.Mutex
	var wg panics.WaitGroup
	ask := func(m consensus.Member) {
		var r *clusterv1.HSMTokensResponse
		a, err := p.adminClient(ctx, m.Name, own)
		if err == nil {
			r, err = a.HSMTokens(ctx, &clusterv1.HSMTokensRequest{})
		}
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			out = append(out, Token{Name: "system/tokens/" + m.Name, Controller: m.Name, State: "unreachable",
				Problem: fault.FromGRPC(err).Error()})
		}
		for _, t := range r.GetTokens() {
			out = append(out, tokenOf(m.Name, t))
		}
	}
	for _, m := range all {
		if m.Trusted() {
			wg.Go(func() { ask(m) })
		}
	}
	wg.Wait()
	return out, nil
}
