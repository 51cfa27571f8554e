package securing

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

var attemptTitles = map[string]string{
	nodeconfig.TryPlaintext:       "a plaintext connection",
	nodeconfig.TryNoCertificate:   "a connection without a certificate",
	nodeconfig.TryNoLogin:         "a session without a login",
	nodeconfig.TryDefaultPassword: "the default password of cassandra",
}

// finish takes the steps after the last restart, and returns what they wait for.
func (r *run) finish(f facts) []Reason {
	if r.Back {
		r.setState(RolledBack, "", f.now)
		return nil
	}

	waits := f.withoutAgent
	if len(waits) == 0 && r.Secure != nil {
		waits = r.finishSecuring(f)
	}
	if len(waits) > 0 {
		return r.refreshHealth(f, waits)
	}

	r.setState(Done, "", f.now)
	return nil
}

func (r *run) finishSecuring(f facts) []Reason {
	s := r.Secure
	if !s.Finishing {
		s.Finishing, r.Allowed, r.Watched, r.Listed = true, nil, 0, 0
	}

	if s.RolesWritten && !s.skips(StageLogins) && !s.RolesFinished {
		if waits := r.stepOf(f, beforeRetire, nil).try(); len(waits) > 0 {
			return waits
		}
		return []Reason{passwordsNeeded(cause.PasswordsForCheck)}
	}

	if !s.Proving {
		s.Proving, r.Progress = true, f.now.UnixMilli()
		r.requestHealth(f)
	}
	return r.missingRefusals(f)
}

// attempts returns what every node must refuse at the end.
func (r *run) attempts() (out []string) {
	for i := range stages {
		if r.has(&stages[i]) {
			out = append(out, stages[i].attempts...)
		}
	}

	// Where the certificate is the login, an agent cannot connect without one.
	if slices.ContainsFunc(r.members, func(m *member) bool { return strings.HasPrefix(m.Origin.Authenticator, "MutualTls") }) {
		return slices.DeleteFunc(out, func(name string) bool { return name == nodeconfig.TryNoLogin })
	}
	return out
}

// missingRefusals returns a reason for each attempt that a node has not refused in the newest health check.
func (r *run) missingRefusals(f facts) (out []Reason) {
	attempts := r.attempts()
	for i := range f.nodes {
		n := &f.nodes[i]
		out = append(out, unfitReasons(n)...)
		results := n.Migration.GetLinks().GetAttempts()
		for _, name := range attempts {
			at := slices.IndexFunc(results, func(a *agentv1.AccessAttempt) bool { return a.Name == name })
			switch {
			case at >= 0 && !results[at].Refused:
				out = append(out, rollout.NodeReason("not-refused", n.Node, cause.Cause{Code: cause.NotRefused, Name: attemptTitles[name], Detail: results[at].Detail}))
			case at < 0 || n.Migration.Links.Look < r.HealthSeq || !r.hasRecentRequest(f):
				if !slices.Contains(out, checkingReason) {
					out = append(out, checkingReason)
				}
			}
		}
	}
	return out
}
