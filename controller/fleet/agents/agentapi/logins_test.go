package agentapi_test

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/agentapi"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// logins is a fake Vault. test/e2e/logins uses a real one.
type logins struct{ asked []string }

func (l *logins) LeaseLogin(_ context.Context, cluster, held string) (vault.Lease, error) {
	l.asked = append(l.asked, cluster+" "+held)
	return vault.Lease{ID: "lease", Username: "v_prod", Password: keyring.NewSecret([]byte("s3cret")), Lasts: time.Hour}, nil
}

func (l *logins) ReturnLogin(_ context.Context, cluster, lease string) error {
	l.asked = append(l.asked, cluster+" -"+lease)
	return nil
}

func TestAnAgentGetsLoginsOfItsOwnClusterAndNotTooMany(t *testing.T) {
	w := newWorld(t).listen()
	a := w.join("n1")
	_, err := a.call.LeaseLogin(t.Context(), &agentv1.LeaseLoginRequest{})
	wantReason(t, err, "no-login-role") // this controller has no Vault

	l, log := &logins{}, &bytes.Buffer{}
	w.server.Logins, w.server.Logger = l, slog.New(slog.NewTextHandler(log, nil))
	r, err := a.call.LeaseLogin(t.Context(), &agentv1.LeaseLoginRequest{Held: "old"})
	if err != nil || r.Username != "v_prod" || string(r.Password) != "s3cret" || r.Lease != "lease" || r.Lasts.AsDuration() != time.Hour {
		t.Errorf("%v %v", r, err)
	}
	if _, err := a.call.ReturnLogin(t.Context(), &agentv1.ReturnLoginRequest{Lease: "lease"}); err != nil {
		t.Error(err)
	}
	if got := strings.Join(l.asked, ", "); got != cluster+" old, "+cluster+" -lease" {
		t.Errorf("asked of Vault: %s", got)
	}
	if !strings.Contains(log.String(), "v_prod") || strings.Contains(log.String(), "s3cret") {
		t.Errorf("the log: %s", log)
	}
	for range 20 {
		_, err = a.call.LeaseLogin(t.Context(), &agentv1.LeaseLoginRequest{})
	}
	wantReason(t, err, "too-many-calls")
	if len(l.asked) > 12 {
		t.Errorf("one agent had Vault asked %d times at once", len(l.asked))
	}
	w.log.Clock.Advance(time.Minute)
	if _, err = a.call.LeaseLogin(t.Context(), &agentv1.LeaseLoginRequest{}); err != nil {
		t.Error(err)
	}

	_, err = w.client(nil).LeaseLogin(t.Context(), &agentv1.LeaseLoginRequest{})
	wantReason(t, err, "no-certificate")
}

var _ agentapi.Logins = (*vault.Client)(nil)
