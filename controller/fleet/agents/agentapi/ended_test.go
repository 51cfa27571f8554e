package agentapi_test

import (
	"context"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestAnAgentThatWasSuspendedOnTheLeaderGetsNoLoginHere(t *testing.T) {
	w := newWorld(t).listen()
	vault, lent := &logins{}, false
	w.server.Logins = vault
	w.server.RingLogin = func(context.Context, string, string) (string, []byte, error) {
		lent = true
		return "csm_agent", []byte("s3cret"), nil
	}

	for node, call := range map[string]func(agentv1.AgentServiceClient) error{
		"n1": func(c agentv1.AgentServiceClient) error {
			_, err := c.LeaseLogin(t.Context(), &agentv1.LeaseLoginRequest{})
			return err
		},
		"n2": func(c agentv1.AgentServiceClient) error {
			_, err := c.ReturnLogin(t.Context(), &agentv1.ReturnLoginRequest{Lease: "lease"})
			return err
		},
		"n3": func(c agentv1.AgentServiceClient) error {
			_, err := c.GetRingLogin(t.Context(), &agentv1.GetRingLoginRequest{})
			return err
		},
		"n5": func(c agentv1.AgentServiceClient) error {
			_, err := c.GetMedusaFiles(t.Context(), &agentv1.GetMedusaFilesRequest{})
			return err
		},
		"n4": func(c agentv1.AgentServiceClient) error {
			_, err := c.ReportInventory(t.Context(), &agentv1.ReportInventoryRequest{})
			return err
		},
	} {
		w.server.Linearize = func(context.Context) error { return nil }
		a := w.join(node)
		w.server.Linearize = func(ctx context.Context) error { return w.fleet.Suspend(ctx, a.node, "stolen", ann) }
		wantReason(t, call(a.call), "agent-suspended")
	}

	if lent {
		t.Error("the ring's login was read")
	}
	if len(vault.asked) > 0 {
		t.Errorf("got the calls %q to Vault, want none", vault.asked)
	}
}
