package restart

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/selfcheck"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// driversBackWithin is the longest wait for the drivers. Those for Java and Go retry a node at least once a minute by default.
const driversBackWithin = 70 * time.Second

// A baseline is what a restarted Cassandra must do again.
type baseline struct {
	// Worked, Clients and Release are from the last self-check of Process.
	Process string         `json:"process,omitempty"`
	Worked  []string       `json:"worked,omitempty"`
	Clients map[string]int `json:"clients,omitempty"`
	Release string         `json:"release,omitempty"`
	// Owed are the checks of Worked that an earlier process passed, and Process has not.
	Owed []string `json:"owed,omitempty"`
}

// with returns the baseline after a self-check of a Cassandra of that release. A restart takes no check out of it.
func (b baseline) with(report selfcheck.Report, release string) baseline {
	owed, passed := b.Owed, report.Passed()
	if report.Process != b.Process {
		owed = b.Worked
	}
	owed = slices.DeleteFunc(slices.Clone(owed), func(name string) bool {
		return slices.Contains(passed, name) || name == selfcheck.Schema && release != b.Release
	})

	next := baseline{Process: report.Process, Worked: slices.Concat(passed, owed), Clients: report.Clients, Release: release, Owed: owed}
	if len(owed) > 0 && len(next.Clients) == 0 { // the drivers of a broken node come back with it
		next.Clients = b.Clients
	}
	return next
}

// service is what the node did before its restart, and how far the new process has come to do the same.
type service struct {
	baseline
	// NamesTried is true once the certificates have the host names that the new settings verify.
	NamesTried bool `json:"namesTried,omitempty"`
	// Asked is when the step began to wait for a self-check.
	Asked time.Time `json:"asked,omitzero"`
	// InRing is when the new process found its ring, and Working when it passed all checks.
	InRing  time.Time `json:"inRing,omitzero"`
	Working time.Time `json:"working,omitzero"`
}

// hasNewCheck reports whether v.Checked began after the step asked for it. Otherwise it asks.
func (r *Runner) hasNewCheck(v View) bool {
	s := &r.Step.Service
	s.Asked = cmp.Or(s.Asked, v.Now)
	if v.Checked.Process != r.process() || v.Checked.Time.Before(s.Asked) {
		v.Check()
		return false
	}

	s.Asked = time.Time{}
	return true
}

// whyNamesFail says why Cassandra must not begin to verify endpoints yet, or returns "".
func (r *Runner) whyNamesFail(v View) string {
	s := &r.Step
	verifies := func(x *nodeconfig.Settings) bool {
		return x != nil && x.Internode.VerifyEndpoints && x.Internode.Mode != "none"
	}
	begins := verifies(s.Want) && !verifies(r.running())
	dialsNames := slices.ContainsFunc(r.inst.HostNames, func(h cassandra.HostName) bool { return h.Dialled })
	if !begins || !dialsNames || s.Service.NamesTried || v.Check == nil || !v.Up {
		return ""
	}

	isNew := r.hasNewCheck(v)
	if failure := v.Checked.Result(selfcheck.HostNames).Failure; failure != "" {
		return failure + "; run `csm cluster keep-names`, or add the name with `csm node set-names` and renew that node"
	}
	if !isNew {
		return "trying the host names of cassandra.yaml"
	}

	s.Service.NamesTried = true
	return ""
}

// noteService remembers what the running process does. An operator may restart it at any time, so any check of it will do.
func (r *Runner) noteService(v View) {
	if v.Check == nil || !v.Up || r.inst == nil {
		return
	}
	if v.Checked.Process != r.process() {
		v.Check()
		return
	}

	s := &r.Step.Service
	s.baseline = s.with(v.Checked, r.inst.Process.Version)
	_ = r.save() // logged; the restart may be a reboot
}

// awaitService ends the step once the new process does what the previous one did. It returns why to give up, or "".
func (r *Runner) awaitService(v View) (failure string) {
	s, limit := &r.Step, r.stageLimit()

	if s.Service.InRing.IsZero() {
		// Cassandra opens its CQL port after gossip has settled. A node that stays alone then only fails its clients' queries.
		s.IsolatedSince = cmp.Or(s.IsolatedSince, v.Now)
		s.Detail = v.Isolated()
		if s.Detail != "" && v.Now.Sub(s.IsolatedSince) > limit {
			return fmt.Sprintf("the node did not find its ring within %s: %s%s", limit, s.Detail, r.linkError())
		}
		if s.Detail != "" {
			return ""
		}
		s.Service.InRing, s.Detail = v.Now, "checking that Cassandra does its job"
	}

	if v.Check == nil || len(s.Service.Worked) == 0 {
		s.Phase, s.Detail = done, ""
		return ""
	}
	if !r.hasNewCheck(v) {
		return ""
	}

	if s.Service.Working.IsZero() {
		if lost := r.lostChecks(v); len(lost) > 0 {
			s.Detail = lost[0].Failure
			if lost[0].Untried || v.Checked.Time.Sub(s.Service.InRing) <= limit {
				return ""
			}
			return r.describeLoss(lost[0])
		}
		s.Service.Working = v.Now
	}

	s.Detail = r.whyDriversAway(v)
	if s.Detail == "" {
		s.Phase = done
	}
	return ""
}

func (r *Runner) lostChecks(v View) []selfcheck.Result {
	s := r.Step.Service
	return slices.DeleteFunc(v.Checked.Lost(s.Worked), func(result selfcheck.Result) bool {
		return result.Name == selfcheck.Schema && s.Release != r.inst.Process.Version // each release has its own system tables
	})
}

func (r *Runner) describeLoss(lost selfcheck.Result) string {
	cause := "since its restart, " + lost.Failure
	if lost.Name == selfcheck.Login || lost.Name == selfcheck.Query {
		return cause
	}
	return cause + r.linkError()
}

// whyDriversAway holds the next restart while drivers may still count this node as down. They would lose two nodes at once.
// A single node waits only for clients that it can list: the next gate must see them, or it would cut them off.
func (r *Runner) whyDriversAway(v View) string {
	s := r.Step.Service
	wasListed := slices.Contains(s.Worked, selfcheck.Query)
	hadNoClients := wasListed && len(s.Clients) == 0 || !r.inst.NativeTransport
	if hadNoClients || v.Now.Sub(s.Working) >= driversBackWithin {
		return ""
	}

	isBlind := !wasListed || v.Checked.Clients == nil
	if isBlind && v.Alone {
		return ""
	}
	if isBlind {
		return fmt.Sprintf("the agent cannot list the clients, so it gives them %s to reconnect", driversBackWithin)
	}

	absent := v.Checked.Absent(s.Clients)
	if len(absent) == 0 {
		return ""
	}
	return fmt.Sprintf("waiting up to %s for clients to reconnect: %s", driversBackWithin, strings.Join(absent[:min(len(absent), 3)], ", "))
}

// logLinkError matches the failure of an outgoing link, with its stack trace.
var logLinkError = regexp.MustCompile(`(?m)^[A-Z]+ +\[.*? - (Failed to handshake with peer.*|.* failed to connect)` + stackTrace)

// linkError returns a sentence with the last failed link in Cassandra's log, or "".
func (r *Runner) linkError() string {
	if cause, found := r.loggedError(logLinkError); found {
		return ". Cassandra logged: " + cause
	}
	return ""
}
