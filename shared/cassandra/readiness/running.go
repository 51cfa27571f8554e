package readiness

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// running reports what the node's ports accepted from its agent, whatever cassandra.yaml says.
func (j *judge) running() {
	o := j.node.Instance.GetObservation()
	const remedy = "correct cassandra.yaml, then restart Cassandra on one node at a time"
	when := "observed " + o.GetTime().AsTime().Format(time.RFC3339)
	for _, p := range o.GetPorts() {
		r := probe.Unpack(p.Result)
		accepts := func(code, what string) {
			j.add(Concern{Severity: Error, Code: code, Message: "the " + string(r.Service) + " port accepts " + what,
				Evidence: p.Address + ", " + when, Remedy: remedy})
		}
		if (r.Encryption == probe.Plaintext || r.Encryption == probe.Optional) && !j.fileAllowsPlaintext(r.Service) {
			accepts("port-plaintext", "plaintext")
		}
		if old := slices.DeleteFunc(r.Protocols, func(v string) bool { return v == "TLS 1.2" || v == "TLS 1.3" }); len(old) > 0 {
			accepts("port-old-protocol", few.Join(old, shownItems))
		}
		if len(r.WeakSuites) > 0 {
			j.add(Concern{Severity: Warning, Code: "port-weak-suites", Evidence: p.Address + ", " + when,
				Message: "the " + string(r.Service) + " port accepts " + few.Join(r.WeakSuites, shownItems),
				Remedy:  "list only TLS 1.3 suites and those with ECDHE and GCM or CHACHA20 in cipher_suites, then restart node by node"})
		}
		if r.Problem != "" {
			j.unseen("port "+p.Address, r.Problem, "the agent tries again")
		}
	}
	if o.GetAnonymousSession() {
		j.add(Concern{Severity: Warning, Code: NoLogin, Message: "the cql port opens a session without a login", Evidence: when,
			Remedy: "once all clients have a login, set authenticator in cassandra.yaml and restart node by node"})
	}
}

// fileAllowsPlaintext reports whether a finding about cassandra.yaml already names that weakness.
func (j *judge) fileAllowsPlaintext(service probe.Service) bool {
	s := j.node.Instance.GetClient()
	if service == probe.Internode {
		s = j.node.Instance.GetInternode()
	}
	return s != nil && (!s.Enabled || s.Optional)
}
