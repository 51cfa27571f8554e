package observe

import (
	"cmp"
	"context"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Attempt tries on the agent's own node what a secured node must refuse. r is the examination of the running process.
// Only an answer counts as a refusal: a closed or silent port does not.
func (n Node) Attempt(ctx context.Context, r Result, name string) *agentv1.AccessAttempt {
	detail := "this agent does not know the attempt"
	switch {
	case r.internode.Time.IsZero() || r.cql.Time.IsZero() || r.Sockets != Sockets(n.Instance):
		detail = "its ports have not been examined yet"
	case name == nodeconfig.TryPlaintext || name == nodeconfig.TryNoCertificate:
		detail = cmp.Or(whyOpen("CQL", r.cql.Result, name), whyOpen("internode", r.internode.Result, name))
	case n.Login == nil:
		detail = "cql.off is set in agent.yaml"
	case name == nodeconfig.TryNoLogin:
		detail = n.tryLogin(ctx, r.cql.Result, "").whyNotRefused()
	case name == nodeconfig.TryDefaultPassword:
		detail = n.tryLogin(ctx, r.cql.Result, nodeconfig.DefaultRole).whyNotRefused()
	}
	return &agentv1.AccessAttempt{Name: name, Refused: detail == "", Detail: clip.Bytes(detail, 500)}
}

// whyOpen returns "" if the probe of a port shows that it refused the attempt.
func whyOpen(port string, r probe.Result, attempt string) string {
	if r.Encryption == probe.TLS && (attempt == nodeconfig.TryPlaintext || r.ClientAuth == "required") {
		return ""
	}
	return "the " + port + " port: " + cmp.Or(r.Problem, "accepted")
}

// whyNotRefused returns "" if the protection held.
func (o Outcome) whyNotRefused() string {
	if o == lost {
		return "accepted"
	}
	return o.Detail
}
