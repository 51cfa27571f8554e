package observe

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

func TestADayOfAttemptsIsBounded(t *testing.T) {
	for _, test := range []struct {
		name    string
		outcome Outcome
		want    int
	}{
		{nodeconfig.InternodeTLS, kept, 4},
		{nodeconfig.InternodeTLS, Outcome{Detail: "timeout"}, 16},
		{nodeconfig.NoDefaultPassword, kept, 720},
		{nodeconfig.RoleReplicas, kept, 0},
	} {
		s, got := Schedule{}, 0
		for now := time.Unix(0, 0); now.Unix() < 86400; now = now.Add(5 * time.Second) {
			for _, name := range s.Due([]string{test.name}, now, false) {
				s.Record(name, test.outcome, now)
				got++
			}
		}

		if got != test.want {
			t.Errorf("%s, %v: got %d attempts, want %d", test.name, test.outcome, got, test.want)
		}
	}
}

func TestSilenceEndsAProofButNotALoss(t *testing.T) {
	for first, want := range map[Outcome]Outcome{kept: {}, lost: lost} {
		s := Schedule{}
		s.Record("logins", first, time.Unix(1, 0))
		s.Record("logins", Outcome{Detail: "timeout"}, time.Unix(2, 0))

		if got := s.Proofs([]string{"logins"})[0].Result; got != want.Result {
			t.Errorf("after %v: got %v, want %v", first.Result, got, want.Result)
		}
	}
}

func TestOnlyAnAnswerDecidesWhetherAPortNeedsCertificates(t *testing.T) {
	for _, test := range []struct {
		port probe.Result
		want Outcome
	}{
		{probe.Result{Encryption: probe.TLS, ClientAuth: "required"}, kept},
		{probe.Result{Encryption: probe.Optional, ClientAuth: "required"}, lost},
		{probe.Result{Encryption: probe.TLS, ClientAuth: "requested", Confirmed: true}, lost},
		{probe.Result{Encryption: probe.TLS, ClientAuth: "requested"}, Outcome{}},
		{probe.Result{Problem: "connection refused"}, Outcome{}},
	} {
		if got := judgeClientAuth(test.port); got.Result != test.want.Result {
			t.Errorf("%+v: got %v, want %v", test.port, got.Result, test.want.Result)
		}
	}
}
