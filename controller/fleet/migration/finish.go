package migration

import (
	"fmt"
	"slices"
	"strings"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

var attemptTitles = map[string]string{
	tlschange.TryPlaintext:       "a plaintext connection",
	tlschange.TryNoCertificate:   "a connection without a certificate",
	tlschange.TryNoLogin:         "a session without a login",
	tlschange.TryDefaultPassword: "the default password of cassandra",
}

// finishSecuring takes the steps after the last restart, and returns what they wait for.
func (r *run) finishSecuring(f facts) []Reason {
	s := r.Secure
	if s == nil || r.Back {
		return nil
	}
	if !s.Finishing {
		s.Finishing, r.Allowed, r.Watched, r.Listed = true, nil, 0, 0
	}
	if s.RolesWritten && !s.skips(StageLogins) && !s.RolesFinished {
		if waits := r.defaultRoleUsers(f); len(waits) > 0 {
			return waits
		}
		return []Reason{r.passwordsNeeded("to check that you can log in as a superuser")}
	}
	if !s.Proving {
		s.Proving, r.Progress = true, f.now.UnixMilli()
		r.requestHealth(f)
	}
	return r.missingRefusals(f)
}

// defaultRoleUsers returns why the role cassandra must not be retired yet.
func (r *run) defaultRoleUsers(f facts) (out []Reason) {
	// If the role has come back, its sessions may be an intruder's, and must not hold the door open.
	if !r.Secure.runs(StageRetire) || slices.Contains(r.Allowed, allClients) || r.Secure.RetiresAgain {
		return nil
	}
	const code = "default-role-in-use"
	for _, c := range r.blockingClients(f) {
		if c.User == tlschange.DefaultRole {
			out = append(out, clientReason(c, code, "logs in with the role that is to be retired", "give it a role of its own (--app)"))
		}
	}
	period := time.Duration(0) // where a canary was watched, it has shown the clients' roles
	for _, n := range f.nodes {
		if n.Migration.GetLinks().GetUsesDefaultRole() {
			out = append(out, Reason{Code: code, Node: n.Node, Message: "the agent of " + resource.Last(n.Node) + " logs in as cassandra",
				Remedy: "remove cql.username and cql.password from its agent.yaml, and restart the agent"})
		}
		if !slices.Contains(r.Secure.Canaries, n.Datacenter) {
			period = r.Spec.Quiet
		}
	}
	return append(out, r.watchAllClients(f, period, "the role cassandra is retired")...)
}

// attempts returns what every node must refuse at the end.
func (r *run) attempts() (out []string) {
	if !r.Secure.skips(StageEncryption) {
		out = append(out, tlschange.TryPlaintext, tlschange.TryNoCertificate)
	}
	// Where the certificate is the login, an agent cannot connect without one.
	byCertificate := func(m *member) bool { return strings.HasPrefix(m.Origin.Authenticator, "MutualTls") }
	if !r.Secure.skips(StageLogins) && !slices.ContainsFunc(r.members, byCertificate) {
		out = append(out, tlschange.TryNoLogin)
	}
	if !r.Secure.skips(StageRetire) {
		out = append(out, tlschange.TryDefaultPassword)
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
				out = append(out, Reason{Code: "not-refused", Node: n.Node,
					Message: fmt.Sprintf("%s has not refused %s (%s)", resource.Last(n.Node), attemptTitles[name], results[at].Detail),
					Remedy: "the agent tries again; Cassandra may cache a login for credentials_validity. " +
						"If this lasts, run `csm migration abort --reason ...`, then " + r.secureCommand()})
			case at < 0 || n.Migration.Links.Look < r.Look || !r.hasRecentRequest(f):
				if !slices.Contains(out, checkingReason) {
					out = append(out, checkingReason)
				}
			}
		}
	}
	return out
}
