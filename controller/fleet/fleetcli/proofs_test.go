package fleetcli

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestAnUnknownProofShowsItsCauseOnce(t *testing.T) {
	p := api.Proof{Prober: "n2", Verdict: "unknown", Detail: "timed out"}
	p.Port.Port = 7000
	if got, want := proofsCell([]api.Proof{p, p}), "n2:7000 unknown (timed out), n2:7000 unknown"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
