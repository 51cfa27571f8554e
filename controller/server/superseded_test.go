package server_test

import (
	"crypto/tls"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/former"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/localadmin"
	"github.com/cassandra-security-manager/csm/controller/server/setup"
	"github.com/cassandra-security-manager/csm/controller/server/superseded"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestASupersededControllerRefusesEveryClientUntilItIsReset(t *testing.T) {
	cfg := configure(t)
	opt, dir := options(cfg), datadir.Dir(cfg.DataDir)
	if _, err := setup.Init(t.Context(), cfg, opt, silent()); err != nil {
		t.Fatal(err)
	}
	if err := superseded.Save(dir, former.Stop{Controller: "csm1", RecoveredBy: "csm3"}); err != nil {
		t.Fatal(err)
	}
	stop := start(t, cfg)

	for _, path := range []string{"/readyz", "/v1/system", "/acme/default/open/directory"} {
		status, body := ask(t, cfg, opt.AdminOut, path)
		if status != http.StatusServiceUnavailable || !strings.Contains(body, "use csm3") {
			t.Errorf("%s: got %d %s, want 503 with the remedy", path, status, body)
		}
	}

	for url, want := range map[string]int{cfg.Listen.PKI + "/crl/any.crl": 503, cfg.Metrics + "/readyz": 503, cfg.Metrics + "/livez": 200} {
		response, err := http.Get("http://" + url)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("%s: got %d, want %d", url, response.StatusCode, want)
		}
	}

	agent, err := grpc.NewClient(cfg.Listen.Agents, grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{InsecureSkipVerify: true})))
	if err != nil {
		t.Fatal(err)
	}
	defer agent.Close()
	err = fault.FromGRPC(agent.Invoke(t.Context(), "/csm.agent.v1.AgentService/Join", &emptypb.Empty{}, &emptypb.Empty{}))
	if !fault.Is(err, fault.Unavailable) || !fault.HasReason(err, "superseded") {
		t.Errorf("an agent: got %v, want Unavailable superseded", err)
	}

	if _, err := localadmin.Add(t.Context(), cfg, "bob", "", filepath.Join(t.TempDir(), "bob.pem")); !fault.HasReason(err, "superseded") {
		t.Errorf("the local administrator: got %v, want superseded", err)
	}
	if _, err := setup.Reset(cfg, time.Now(), false); !fault.HasReason(err, "still-running") {
		t.Errorf("a reset while it runs: got %v, want still-running", err)
	}

	if err := stop(); err != nil {
		t.Fatal(err)
	}
	if _, err := setup.Reset(cfg, time.Now(), false); err != nil {
		t.Fatal(err)
	}
	if saved, err := superseded.Load(dir); saved != nil || err != nil {
		t.Errorf("after the reset: got %+v and %v, want no stop", saved, err)
	}
}
