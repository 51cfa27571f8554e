package connection_test

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/agent/connection"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// idleController answers a stream once, and then keeps it open.
type idleController struct {
	agentv1.UnimplementedAgentServiceServer
}

func (idleController) Sync(s grpc.BidiStreamingServer[agentv1.SyncRequest, agentv1.SyncResponse]) error {
	if err := s.Send(&agentv1.SyncResponse{}); err != nil {
		return err
	}

	<-s.Context().Done()
	return nil
}

func startIdleController(t *testing.T) (address string) {
	service := grpc.NewServer()
	agentv1.RegisterAgentServiceServer(service, idleController{})

	server := httptest.NewUnstartedServer(service)
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// opener reports each stream that opens.
type opener struct {
	deserted
	opened chan struct{}
}

func (o opener) Connected(string)   { o.opened <- struct{}{} }
func (o opener) Disconnected(error) {}

func TestAReconnectOnPurposeIsNoWarning(t *testing.T) {
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()

	handler := opener{opened: make(chan struct{}, 2)}
	log := lines{warned: make(chan string, 100)}
	c := connection.New(connection.Options{
		Controllers: []string{startIdleController(t)},
		TLS:         &tls.Config{InsecureSkipVerify: true},
		Handler:     handler,
		Clock:       clockwork.NewRealClock(),
		Jitter:      func() float64 { return 0 },
		Logger:      slog.New(log),
	})
	awaitStream := func() {
		t.Helper()
		select {
		case <-handler.opened:
		case <-ctx.Done():
			t.Fatal("no stream opens")
		}
	}

	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()

	awaitStream()
	c.Reconnect()
	awaitStream()

	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if got := len(log.warned); got != 0 {
		t.Errorf("warnings: got %d, want 0", got)
	}
}
