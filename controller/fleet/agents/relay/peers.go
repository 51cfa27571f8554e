package relay

import (
	"context"
	"fmt"
	"net"

	"google.golang.org/grpc"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cqlrelay"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// openAt uses the relay of an agent whose stream another controller holds.
func (r *Relays) openAt(ctx context.Context, holder, node string) (net.Conn, error) {
	life, end := context.WithTimeout(context.WithoutCancel(ctx), cqlrelay.Lifetime)
	keepOpen := context.AfterFunc(ctx, end)

	s, err := r.askHolder(life, holder, node)
	keepOpen()
	if err != nil {
		end()
		return nil, fmt.Errorf("ask the controller %s: %w", holder, fault.FromGRPC(err))
	}

	near, far := newPipe()
	go func() {
		defer end()
		_ = cqlrelay.Copy(life, far, cqlrelay.Stream{ // the user of near sees each failure as the end of its connection
			Send:    func(data []byte) error { return s.Send(&clusterv1.ForwardCQLRequest{Data: data}) },
			Receive: dataOf(s.Recv)})
	}()
	return near, nil
}

// askHolder returns once the agent has connected.
func (r *Relays) askHolder(ctx context.Context, holder, node string) (clusterv1.RelayService_ForwardCQLClient, error) {
	conn, err := r.Quorum.Dial(ctx, holder)
	if err != nil {
		return nil, err
	}
	s, err := clusterv1.NewRelayServiceClient(conn).ForwardCQL(ctx)
	if err != nil {
		return nil, err
	}

	_ = s.Send(&clusterv1.ForwardCQLRequest{Node: node}) // Recv has the cause of a failure
	_, err = s.Recv()
	return s, err
}

// ServePeers lets the other controllers use the agents whose streams this one holds.
func (r *Relays) ServePeers(registrar grpc.ServiceRegistrar) {
	clusterv1.RegisterRelayServiceServer(registrar, service{relays: r})
}

type service struct {
	clusterv1.UnimplementedRelayServiceServer
	relays *Relays
}

// ForwardCQL implements clusterv1.RelayServiceServer.
func (x service) ForwardCQL(s clusterv1.RelayService_ForwardCQLServer) error {
	first, err := receiveFirst(s.Context(), s.Recv)
	if err != nil {
		return err
	}
	conn, err := x.relays.openForPeer(s.Context(), first.Node)
	if err != nil {
		return fault.From(err)
	}
	defer conn.Close()

	if err := s.Send(&clusterv1.ForwardCQLResponse{}); err != nil {
		return err
	}
	return cqlrelay.Copy(s.Context(), conn, cqlrelay.Stream{
		Send:    func(data []byte) error { return s.Send(&clusterv1.ForwardCQLResponse{Data: data}) },
		Receive: dataOf(s.Recv)})
}

// openForPeer decides by the newest state, because either controller may lag.
func (r *Relays) openForPeer(ctx context.Context, node string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, openFor)
	defer cancel()

	if err := r.Quorum.Linearize(ctx); err != nil {
		return nil, err
	}
	_, isAllowed, err := r.findHolder(ctx, node)
	if err != nil {
		return nil, err
	}
	if !isAllowed {
		return nil, errAgent(node, "relays only while a migration needs that")
	}
	return r.openHere(ctx, node)
}
