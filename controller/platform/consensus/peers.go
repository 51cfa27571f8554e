package consensus

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// peerMethods holds the gRPC methods of features by their full names. A grpc.Server accepts no service once it runs,
// but features are built on a running quorum. So the server passes every call that it does not know to this table.
type peerMethods map[string]func(grpc.ServerStream) error

// RegisterService implements grpc.ServiceRegistrar.
func (p peerMethods) RegisterService(desc *grpc.ServiceDesc, impl any) {
	for _, m := range desc.Methods {
		p["/"+desc.ServiceName+"/"+m.MethodName] = func(s grpc.ServerStream) error {
			reply, err := m.Handler(impl, s.Context(), s.RecvMsg, nil)
			if err != nil {
				return err
			}
			return s.SendMsg(reply)
		}
	}
	for _, m := range desc.Streams {
		p["/"+desc.ServiceName+"/"+m.StreamName] = func(s grpc.ServerStream) error { return m.Handler(impl, s) }
	}
}

// ServePeers serves the gRPC services of features on the cluster port, to members only. Call it once.
func (n *Node) ServePeers(services ...func(grpc.ServiceRegistrar)) {
	methods := peerMethods{}
	for _, register := range services {
		register(methods)
	}
	n.methods.Store(&methods)
}

func (n *Node) serveFeature(_ any, s grpc.ServerStream) error {
	methods := n.methods.Load()
	if methods == nil {
		return fault.New(fault.Unavailable, "starting", "the controller is starting").Do("try again")
	}
	name, _ := grpc.MethodFromServerStream(s)
	if serve, ok := (*methods)[name]; ok {
		return n.serveTraced(name, s, serve)
	}
	return status.Errorf(codes.Unimplemented, "unknown method %s", name)
}

// Peers returns the names of the other approved controllers, whether they answer or not.
func (n *Node) Peers() (names []string) {
	for _, m := range n.dir.trusted() {
		if m.Name != n.cfg.Name {
			names = append(names, m.Name)
		}
	}
	return names
}

// WhileLeader returns a context that ends when this controller stops leading. On a follower it has already ended.
func (n *Node) WhileLeader(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	changed := n.leaders.wait()
	term := n.raft.CurrentTerm()
	if !n.IsLeader() {
		cancel()
		return ctx, cancel
	}
	go func() {
		defer cancel()
		for n.IsLeader() && n.raft.CurrentTerm() == term {
			select {
			case <-changed:
				changed = n.leaders.wait()
			case <-ctx.Done():
				return
			}
		}
	}()
	return ctx, cancel
}
