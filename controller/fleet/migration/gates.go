package migration

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

const (
	// allClients in run.Allowed turns off the check for clients.
	allClients = "all"
	// maxListingGap is the longest gap in the agents' client lists that does not restart the quiet period. It is long enough for
	// a node's restart or a change of leader.
	maxListingGap = 10 * time.Minute
	// maxConnections is the most CQL connections that an agent reads (see agent/survey).
	maxConnections = 10_000
)

// gateReasons returns the reasons why the pass to level next must not begin.
func (r *run) gateReasons(f facts, next int) []Reason {
	if r.Spec.Goal == Restart {
		return nil
	}
	var waits []Reason
	if !r.Back {
		waits = slices.Clone(f.withoutAgent)
		for i := range f.nodes {
			waits = append(waits, unfitReasons(&f.nodes[i])...)
		}
	}
	internode := !r.Back && r.changesLinks(r.Level, next)
	if internode && next == tlschange.Encrypt {
		if !r.Handshake {
			r.Handshake = true
			r.requestHealth(f)
		}
		waits = append(waits, failedHandshakes(f)...)
	}
	if internode && next == tlschange.Require {
		waits = append(waits, unencryptedLinks(f)...)
	}
	waits = slices.Concat(waits, r.lostLinks(f, r.members, next), r.jmxUsers(f, next))
	// The way back rests on what each member runs now, which a restored state does not know until the agents have answered.
	back := r.Back && f.checksPeers
	if back && next < tlschange.Encrypt {
		waits = append(waits, f.withoutAgent...)
	}
	c := r.impactOnClients(r.Level, next)
	clients := c != clientImpact{} && !slices.Contains(r.Allowed, allClients)
	if clients {
		waits = append(waits, r.clientsAtRisk(f, c, next)...)
	}
	if len(waits) == 0 && (clients || back || internode && next > tlschange.Accept) && !(r.hasRecentRequest(f) && f.allAnswered(r.Look)) {
		return []Reason{checkingReason}
	}
	return waits
}

// changesLinks reports whether the links between nodes differ at two levels.
func (r *run) changesLinks(from, to int) bool {
	return (r.Secure == nil || len(r.members) > 1) &&
		r.anyDiffers(from, to, func(a, b tlschange.Settings) bool { return a.Internode != b.Internode })
}

// failedHandshakes returns a reason for each node that has not completed a mutual handshake with its peers.
func failedHandshakes(f facts) (out []Reason) {
	for _, n := range f.nodes {
		switch c := n.Migration.GetLinks(); {
		case c.GetHandshakeError() != "":
			out = append(out, Reason{Code: "handshake-failed", Node: n.Node,
				Message: fmt.Sprintf("%s failed a mutual handshake with %s: %s", resource.Last(n.Node), f.describePeer(c.HandshakePeer),
					c.HandshakeError),
				Remedy: "give both nodes the same cipher_suites and accepted_protocols, and compare their stores with `csm-agent doctor`; " +
					"after an edit, `csm migration resume --restart NODE --reason ...`"})
		case c.GetHandshakePeer() == "" && len(f.nodes) > 1:
			out = append(out, Reason{Code: "handshake-missing", Node: n.Node,
				Message: resource.Last(n.Node) + " has not reported its handshakes with the other nodes yet"})
		}
	}
	return out
}

// unencryptedLinks returns a reason for each link that is not known to be encrypted. Each link is reported by the node that
// accepted it.
func unencryptedLinks(f facts) (out []Reason) {
	for _, n := range f.nodes {
		c, name := n.Migration.GetLinks(), resource.Last(n.Node)
		say := func(code, remedy, format string, args ...any) {
			out = append(out, Reason{Code: code, Node: n.Node, Message: fmt.Sprintf(format, args...), Remedy: remedy})
		}
		const logHelp = "set log_file in agent.yaml to Cassandra's system.log, with org.apache.cassandra.net at level INFO"
		redial := "`csm migration resume --restart " + name + " --reason ...` makes its peers dial again"
		for _, peer := range c.GetPlaintextPeers() {
			say("plaintext-link", "find what cuts TLS handshakes between them; then "+redial,
				"the link from %s to %s is in plaintext", f.describePeer(peer), name)
		}
		switch {
		case c.GetUnseen() != "":
			say("links-unknown", logHelp, "%s cannot check its links: %s", name, c.Unseen)
		case c.GetUnknown() > 0:
			say("links-unknown", logHelp+"; if the log was rotated, "+redial,
				"the log of %s does not show whether its links from %s are encrypted", name, strings.Join(c.UnknownPeers, ", "))
		case c.GetEncrypted()+c.GetPlaintext() == 0 && len(f.nodes) > 1:
			say("links-unknown", "if this lasts and the nodes share a machine, move "+name+" off 127.0.0.1: its peers dial from that address",
				"%s has reported no link from another node yet", name)
		}
	}
	return out
}

// A clientImpact holds the remedy for each kind of client that a pass may cut off. A field is empty if the pass does
// not affect that kind.
type clientImpact struct{ plaintext, tls string }

// impactOnClients returns what the change between two levels does to clients.
func (r *run) impactOnClients(from, to int) (c clientImpact) {
	for _, m := range r.members {
		a, b := r.settingsAt(m, from), r.settingsAt(m, to)
		if a.Client.AcceptsPlaintext() && !b.Client.AcceptsPlaintext() {
			c.plaintext = "move it to TLS with a certificate"
		}
		switch {
		case !a.Client.AcceptsTLS():
		case !b.Client.AcceptsTLS():
			c.tls = "move it back to plaintext"
		case a.Client.ClientAuth != "true" && b.Client.ClientAuth == "true":
			c.tls = "Cassandra does not show whether it has a client certificate; give it one"
		case r.Secure != nil: // a canary shows which clients can log in
		case a.Authenticator != b.Authenticator && b.Authenticator == tlschange.Certificates:
			c.tls = "its certificate will be its login; map its identity with ADD IDENTITY"
		case a.Authenticator != b.Authenticator:
			c.tls = "it will log in by password; give it one"
		}
	}
	return c
}

// clientsAtRisk returns a reason for each client that was seen in the quiet period and that the pass would cut off. It
// adds a reason until the agents have listed their clients for the whole period.
func (r *run) clientsAtRisk(f facts, c clientImpact, next int) (out []Reason) {
	for _, x := range r.recentClients(f) {
		code, how, remedy := "plaintext-client", "in plaintext", c.plaintext
		if x.TLS != "" {
			code, how, remedy = "tls-client", "with TLS", c.tls
		}
		if remedy != "" && !r.allowsClient(x.Address) {
			out = append(out, clientReason(x, code, "connects "+how, remedy))
		}
	}
	return append(out, r.watchClients(f, c.tls != "", r.Spec.Quiet, fmt.Sprint("pass ", r.position(r.passTo(next))))...)
}

func clientReason(x ring.Client, code, does, remedy string) Reason {
	return Reason{Code: code, Since: x.First, Except: x.Address,
		Message: fmt.Sprintf("client %s (user %q, driver %q) %s", x.Address, x.User, driverOf(x), does),
		Remedy:  fmt.Sprintf("%s. To go on regardless: `csm migration resume --allow-client %s --reason ...`", remedy, x.Address)}
}

func driverOf(x ring.Client) string { return strings.TrimSpace(x.Driver + " " + x.DriverVersion) }

// watchClients returns a reason until all agents have listed their clients for a period. withTLS says whether TLS clients matter.
func (r *run) watchClients(f facts, withTLS bool, period time.Duration, before string) []Reason {
	r.isInQuietPeriod = period > 0

	if blind := blindNodes(f, withTLS); len(blind) > 0 {
		return blind
	}
	if r.hasRecentRequest(f) && f.allAnswered(r.Look) {
		if r.Asked-r.Listed > maxListingGap.Milliseconds() {
			r.Watched = r.Asked
		}
		r.Listed = r.Asked
	}
	switch {
	case r.Listed == 0 || f.now.Sub(time.UnixMilli(r.Listed)) > maxListingGap:
		return []Reason{checkingReason}
	case r.Listed-r.Watched < period.Milliseconds():
		return []Reason{{Code: "quiet-period", Until: time.UnixMilli(r.Watched).Add(period).UTC(),
			Message: fmt.Sprintf("watching the clients for %s before %s", period, before)}}
	}
	return nil
}

// recentClients returns the clients that were seen since one quiet period before the last health request.
func (r *run) recentClients(f facts) []ring.Client {
	since := time.UnixMilli(r.Asked).Add(-r.Spec.Quiet)
	return slices.DeleteFunc(slices.Clone(f.clients.Clients), func(c ring.Client) bool {
		return c.Last.Before(since) || r.Secure != nil && c.Driver == ring.ControllerDriver
	})
}

// blindNodes returns a reason for each node that cannot list all the clients that the pass may cut off.
func blindNodes(f facts, withTLS bool) (out []Reason) {
	for _, l := range f.clients.Looks {
		n, why := f.node(l.Node), l.Unseen
		switch {
		case n == nil:
			continue
		case !n.Connected:
			why = "its agent is not connected"
		case l.Truncated && (withTLS || n.Connections >= maxConnections): // an agent reports plaintext clients first
			why = "it has more clients than its agent reports"
		}
		if why != "" {
			out = append(out, Reason{Code: "clients-unknown", Node: l.Node, Except: allClients,
				Message: fmt.Sprintf("%s cannot list its clients: %s", resource.Last(l.Node), why),
				Remedy:  "see `cql` in agent.yaml. To go on without this check: `csm migration resume --allow-client all --reason ...`"})
		}
	}
	return out
}

func (r *run) allowsClient(address string) bool {
	a, err := netip.ParseAddr(address)
	return err == nil && slices.ContainsFunc(r.Allowed, func(network string) bool {
		p, err := netip.ParsePrefix(network)
		return err == nil && p.Contains(a)
	})
}
