package agentapi

import (
	"context"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// RelayCQL connects the caller's CQL port to the controller that has asked for it.
func (s *Server) RelayCQL(stream agentv1.AgentService_RelayCQLServer) error {
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()

	go func() { // a graceful stop waits for each stream
		select {
		case <-s.stop:
			cancel()
		case <-ctx.Done():
		}
	}()
	return s.Relays.Serve(ctx, callerOf(ctx).Node, stream)
}

// pushRelayTask sends the newest target first, because the agent relays only if its target allows that.
func (p *pusher) pushRelayTask(ctx context.Context, task string) error {
	if err := p.pushTarget(ctx); err != nil {
		return err
	}
	return p.stream.Send(&agentv1.SyncResponse{Message: &agentv1.SyncResponse_RelayTask{RelayTask: &agentv1.RelayTask{Task: task}}})
}
