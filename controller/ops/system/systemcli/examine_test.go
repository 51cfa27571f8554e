package systemcli

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

var noon = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)

// healthy returns the examination of three controllers and one node, with nothing to find.
func healthy() examination {
	c := api.Controller{Voter: true, Reachable: true, DiskFree: 0.5}
	return examination{now: noon, servers: []serverProbe{{"csm1:9640", nil}}, ownExpiry: noon.Add(30 * 24 * time.Hour),
		status:    &api.Status{Quorum: true, Controllers: []api.Controller{c, c, c}},
		diagnosis: doctor.Diagnosis{Nodes: 1, ConnectedNodes: 1, FirstExpiry: noon.Add(60 * 24 * time.Hour)}}
}

func failsWith(code fault.Code) func(*examination) {
	return func(e *examination) { e.status, e.err = nil, fault.New(code, "x", "failed") }
}

func TestTheClientAddsWhatOnlyItCanSee(t *testing.T) {
	server := func(reason string) func(*examination) {
		return func(e *examination) { e.servers[0].err = fault.New(fault.Unavailable, reason, "keys: sealed") }
	}
	for want, change := range map[string]func(*examination){
		"":                        func(e *examination) { e.pin, e.status.CAPin = "sha256:0a", "sha256:0A" },
		"info old-pin":            func(e *examination) { e.pin, e.status.CAPin = "sha256:0a", "sha256:0b" },
		"warning own-certificate": func(e *examination) { e.ownExpiry = noon.Add(time.Hour) },
		"warning unreachable":     server("unreachable"),
		"warning not-ready":       server("not-ready"),
		"critical no-controller":  failsWith(fault.Unavailable),
		"critical not-asked":      failsWith(fault.Unauthenticated),
	} {
		e, got := healthy(), ""
		change(&e)
		for _, f := range e.findings() {
			got += f.Severity + " " + f.Code
		}
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestNagiosGetsItsStatesAndFigures(t *testing.T) {
	finds := func(severity, check string) func(*examination) {
		return func(e *examination) {
			e.diagnosis.Findings = []doctor.Finding{{Severity: severity, Check: check, Subject: "prod/n1",
				Message: "broken"}}
		}
	}
	for name, c := range map[string]struct {
		change func(*examination)
		code   int
		text   string
	}{
		"ok": {func(*examination) {}, 0, "CSM OK - all is well | voters=3;3:;2:;0;3 lag=0;;;0 clock_offset=0.000s;;600;0 " +
			"disk_free=50%;;5:;0;100 first_expiry=5184000s;1814400:;604800: agents=1;;;0;1 freezes=0;;;0"},
		"warning":   {finds(doctor.Warning, health.CheckAgents), 1, "CSM WARNING - prod/n1: broken"},
		"critical":  {finds(doctor.Critical, health.CheckQuorum), 2, "CSM CRITICAL - prod/n1: broken"},
		"rules":     {finds(doctor.Warning, health.CheckRules), 1, "CSM WARNING"},
		"advice":    {finds(doctor.Warning, health.CheckAddresses), 0, "CSM OK"},
		"unknown":   {func(e *examination) { e.missing = []error{errors.New("a | b")} }, 3, "CSM UNKNOWN - a / b |"},
		"no answer": {failsWith(fault.Unavailable), 2, "CSM CRITICAL - no controller answers"},
		"no login":  {failsWith(fault.Unauthenticated), 3, "CSM UNKNOWN - failed"},
	} {
		e := healthy()
		c.change(&e)
		code, line := nagios(e, doctor.DefaultLimits, defaultChecks)
		if code != c.code || !strings.HasPrefix(line, c.text) || strings.Contains(line, "\n") {
			t.Errorf("%s: %d %s", name, code, line)
		}
	}
}
