package ringdb

import (
	"crypto/tls"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAStoppedNodeIsNotReportedAsAFailedLogin(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().String()
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}

	_, err = Dial(Node{Address: address}, Login{Role: "csm", TLS: func(string) *tls.Config { return nil }})
	if !fault.HasReason(err, reasonBroken) {
		t.Fatalf("got %v, want the reason %s", err, reasonBroken)
	}

	got := fault.From(err)
	if want := "cannot reach Cassandra at " + address + ": connection refused"; got.Message != want {
		t.Errorf("got %q, want %q", got.Message, want)
	}
	if strings.Contains(got.Remedy, "password") {
		t.Errorf("got the remedy %q, want none about passwords", got.Remedy)
	}
	if !PortClosed(err) {
		t.Errorf("PortClosed(%v): got false, want true", err)
	}
}

func TestAFailedLoginIsNoClosedPort(t *testing.T) {
	server := httptest.NewServer(nil)
	defer server.Close()

	_, err := Dial(Node{Address: server.Listener.Addr().String()}, Login{Role: "csm", TLS: func(string) *tls.Config { return nil }})
	if err == nil || PortClosed(err) {
		t.Errorf("got %v, want an error that is no closed port", err)
	}
}

// unreadableRoles is Cassandra's answer when a read of system_auth times out.
type unreadableRoles struct{}

func (unreadableRoles) Code() int { return gocql.ErrCodeUnauthorized }
func (unreadableRoles) Message() string {
	return "Unable to perform authorization of permissions: Operation timed out"
}
func (u unreadableRoles) Error() string { return u.Message() }

func TestUnreadableRolesAreNoRefusal(t *testing.T) {
	if err := new(Conn).explain(unreadableRoles{}); !LacksReplicas(err) {
		t.Errorf("got %v, want a lack of replicas", err)
	}
}
