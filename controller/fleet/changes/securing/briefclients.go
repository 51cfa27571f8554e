package securing

import (
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// maxNamed is how many addresses or nodes one line of a plan names.
const maxNamed = 10

// briefClients holds a step for each client that only Cassandra's history shows. That has neither user nor TLS, so only a person
// can tell whether the client is ready.
func (s step) briefClients() (out []Reason) {
	// An agent that cannot list its clients reports the connected ones as brief too.
	if !s.readsHistory() || len(s.neededBlindNodes()) > 0 {
		return nil
	}

	// A node that has its new settings cuts off no more clients, and its history also has those that it refuses.
	counts := func(node string) bool {
		if s.at == beforeRetire {
			return true
		}

		m := s.member(node)
		return m != nil && !nodeconfig.Same(runningSettings(s.node(node)), s.settingsAt(m, s.to))
	}

	allowed := s.consent()
	for _, c := range s.clients().Brief(counts) {
		if c.Last.Before(s.quietSince()) || covers(allowed, c.Address) {
			continue
		}

		out = append(out, Reason{Code: "brief-client", Since: c.Last, Except: c.Address, NeedsPerson: true,
			Cause: cause.Cause{Code: cause.BriefClient, Node: c.Node, Client: c.Address, Except: c.Address, Advice: s.needsOfUnknown(s.impact)}})
	}
	return out
}

// readsHistory reports whether the step may cut off a brief client. Without a quiet period, only connected clients count.
func (s step) readsHistory() bool {
	if s.watch == nil || s.Spec.Quiet == 0 {
		return false
	}

	cutsOff := s.impact != clientImpact{} || s.addsLogins()
	return cutsOff || s.watch.period > 0
}

// historyGap says why the watch may have missed a brief client, or returns "".
func (s step) historyGap() string {
	if !s.readsHistory() {
		return ""
	}
	return s.clients().HistoryGap(time.UnixMilli(s.Watched))
}

const incompleteHistory = "CSM can miss a brief client, because Cassandra's history of clients is incomplete: "

// needsOfUnknown is what any client must be able to do in the end.
func (r *run) needsOfUnknown(impact clientImpact) string {
	var needs []string
	switch {
	case impact.certificate:
		needs = append(needs, "use TLS with a client certificate")
	case impact.plaintext:
		needs = append(needs, "use TLS")
	case impact.tls != "":
		needs = append(needs, "connect with the new settings")
	}

	if r.carriesOut(StageLogins) || r.carriesOut(StageRetire) {
		needs = append(needs, "log in with a role of its own")
	}
	return strings.Join(needs, ", and ")
}

// needsOfUnknownClients is empty if the run cuts off no client.
func (d *draft) needsOfUnknownClients() string {
	return d.needsOfUnknown(d.impactOnClients(d.members, nodeconfig.Encrypt, nodeconfig.Require))
}

// briefClients returns those that the plan names.
func (d *draft) briefClients() []ring.BriefClient {
	if d.needsOfUnknownClients() == "" {
		return nil
	}
	return d.clients().Brief(nil)
}

func (d *draft) adviseOnHistory(a *advice) {
	var addresses []string
	for _, c := range d.briefClients() {
		addresses = append(addresses, c.Address)
	}

	confirm := "A quiet period waits for those that return, until `csm migration resume --allow-client ADDRESS --reason ...` confirms them"
	if d.Spec.Quiet == 0 {
		confirm = "Without --quiet-period, CSM does not wait for them"
	}
	if len(addresses) > 0 {
		a.warn("clients known only from Cassandra's history, such as brief jobs: %s. Each must %s (`--app NAME`). %s",
			few.Join(addresses, maxNamed), d.needsOfUnknownClients(), confirm)
	}

	// A plan looks back for at least one night.
	if gap := d.clients().HistoryGap(d.now.Add(-max(d.Spec.Quiet, 24*time.Hour))); gap != "" {
		a.note(incompleteHistory + gap)
	}
}
