package node

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/cassandra-security-manager/csm/agent/lease"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// lender returns the passwords in order, and then repeats the last one.
type lender struct {
	agentv1.AgentServiceClient
	passwords []string
	asked     int
	down      error
}

func (l *lender) LeaseLogin(context.Context, *agentv1.LeaseLoginRequest, ...grpc.CallOption) (*agentv1.LeaseLoginResponse, error) {
	l.asked++
	if l.down != nil {
		return nil, l.down
	}
	p := l.passwords[min(l.asked, len(l.passwords))-1]
	return &agentv1.LeaseLoginResponse{Username: "csm_agent", Password: []byte(p), Lasts: durationpb.New(24 * time.Hour)}, nil
}

// borrows lets the agent have its login from a controller with these passwords.
func (a *asked) borrows(passwords ...string) *lender {
	l := &lender{passwords: passwords}
	call := func(ctx context.Context, call func(context.Context, agentv1.AgentServiceClient) error) error {
		return fault.FromGRPC(call(ctx, l))
	}
	a.lent = lease.New(lease.Options{Call: call, Last: call, Clock: a.clock, Jitter: func() float64 { return 0 }, Logger: a.log})
	return l
}

func TestALoginThatVaultRevokedLeadsToOneNewLogin(t *testing.T) {
	a := newAsked(t, passwords(), "PasswordAuthenticator")
	l := a.borrows("revoked", "right")
	for range 3 {
		if _, c, finding := a.survey(t.Context(), a.inst, true); c.Reason != "" || finding != nil {
			t.Errorf("%v %v", c, finding)
		}
	}
	if l.asked != 2 || a.server.Logins() != 4 {
		t.Errorf("%d logins from the controllers, %d tried", l.asked, a.server.Logins())
	}
}

func TestLoginsThatCassandraNeverTakesAreNotAskedForInALoop(t *testing.T) {
	a := newAsked(t, passwords(), "PasswordAuthenticator")
	l := a.borrows("wrong", "wrong too")
	for range 20 { // controllers may ask as often as they like
		_, c, finding := a.survey(t.Context(), a.inst, true)
		if c.Reason != "cql-login-refused" || finding == nil || !strings.Contains(finding.Remedy, "database engine") {
			t.Fatalf("%v %v", c, finding)
		}
		a.clock.Advance(2 * time.Minute)
	}
	if l.asked != 2 || a.server.Logins() != 2 {
		t.Errorf("%d logins from the controllers, %d tried, within 40 minutes", l.asked, a.server.Logins())
	}
}

func TestWithoutALoginFromTheControllersTheRestIsRead(t *testing.T) {
	a := newAsked(t, passwords(), "PasswordAuthenticator")
	a.borrows().down = fault.New(fault.NotFound, "no-login-role", "no role gives logins to cluster prod").Do("add it")
	h, c, finding := a.survey(t.Context(), a.inst, true)
	if c.Reason != lease.Missing || finding == nil || finding.Code != lease.Missing || finding.Remedy != "add it" ||
		!strings.Contains(c.Unseen, "cluster prod") || h.Source != "nodetool" {
		t.Errorf("%v %v %v", h, c, finding)
	}
	if a.server.Startup() != nil {
		t.Error("Cassandra was asked without a login")
	}
}

func TestANodeThatAsksForNoPasswordNeedsNoLogin(t *testing.T) {
	a := newAsked(t, &cqltest.Server{}, "AllowAllAuthenticator")
	l := a.borrows("unused")
	if _, c, _ := a.survey(t.Context(), a.inst, true); c.Reason != "" || l.asked != 0 {
		t.Errorf("%v, %d logins", c, l.asked)
	}
}
