package securing

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const (
	// allClients in run.Allowed turns off the check for clients.
	allClients = "all"
)

// A clientImpact says which kinds of client a step may cut off. tls has the remedy, or is empty.
type clientImpact struct {
	plaintext bool
	tls       string
	// certificate means that each client on TLS must then show one.
	certificate bool
}

// impactOnClients returns what it does to clients if these members go from one level to another.
func (r *run) impactOnClients(members []*member, from, to int) (c clientImpact) {
	if r.Spec.Goal == Restart {
		return c
	}

	for _, m := range members {
		a, b := r.settingsAt(m, from), r.settingsAt(m, to)
		if a.Client.AcceptsPlaintext() && !b.Client.AcceptsPlaintext() {
			c.plaintext, c.certificate = true, c.certificate || b.Client.ClientAuth == "true"
		}

		switch {
		case !a.Client.AcceptsTLS():
		case !b.Client.AcceptsTLS():
			c.tls = "move it back to plaintext"
		case a.Client.ClientAuth != "true" && b.Client.ClientAuth == "true":
			c.tls, c.certificate = "Cassandra does not show whether it has a client certificate; give it one", true
		case r.Secure != nil: // a canary shows which clients can log in
		case a.Authenticator != b.Authenticator && b.Authenticator == nodeconfig.Certificates:
			c.tls = "its certificate will be its login; map its identity with ADD IDENTITY"
		case a.Authenticator != b.Authenticator:
			c.tls = "it will log in by password; give it one"
		}
	}
	return c
}

// consent returns the clients that the operator has agreed to lose by the settings of this pass.
func (s step) consent() []string {
	if s.at == beforePass {
		return s.Allowed
	}
	return slices.Concat(s.Excused, s.Allowed)
}

// covers reports whether a list like run.Allowed has an address.
func covers(allowed []string, address string) bool {
	a, _ := netip.ParseAddr(address) // an invalid address is in no network, and an invalid network has none
	return slices.ContainsFunc(allowed, func(network string) bool {
		p, _ := netip.ParsePrefix(network)
		return network == allClients || p.Contains(a)
	})
}

// refusedClients names each recent client whose kind of connection the nodes would refuse.
func (s step) refusedClients() (out []Reason) {
	if s.impact == (clientImpact{}) { // reading the clients is costly
		return nil
	}

	plaintext := cause.PlaintextClient
	if s.impact.certificate {
		plaintext = cause.NeedsCertificate
	}

	for _, c := range s.recentClients(s.clients(), s.consent()) {
		if c.TLS == "" && s.impact.plaintext {
			out = append(out, clientReason(c, "plaintext-client", s.offerNoCertificates(cause.Cause{Code: plaintext})))
		} else if c.TLS != "" && s.impact.tls != "" {
			out = append(out, clientReason(c, "tls-client", s.offerNoCertificates(cause.Cause{Code: cause.TLSClient, Advice: s.impact.tls})))
		}
	}
	return out
}

// offerNoCertificates names the other goal. Within a pass, an abort would leave edited files behind.
func (s step) offerNoCertificates(why cause.Cause) cause.Cause {
	if s.Secure == nil || s.Back {
		return why
	}
	if s.at != beforePass || !s.impact.certificate {
		return why
	}

	if slices.Contains(s.Spec.Add, StageClientCertificates) {
		why.Case = cause.CertificatesAdded
		return why
	}
	why.Case, why.Others = cause.CertificatesByDefault, strings.Join(append(slices.Clone(s.Spec.Skip), StageClientCertificates), ",")
	return why
}

// jmxUsers holds the last pass for remote users of JMX. --add jmx is the consent to cut them off.
func (s step) jmxUsers() (out []Reason) {
	if !slices.Contains(s.Spec.OptionalStages, nodeconfig.JMXClosed) {
		return nil
	}
	if s.to != nodeconfig.Require { // the way back of a secured ring never leads there
		return nil
	}
	if slices.Contains(s.Spec.Add, nodeconfig.JMXClosed) || s.hasJMXLogin() {
		return nil
	}

	for _, m := range s.changing() {
		for _, client := range s.node(m.node).Migration.GetDoors().GetJmxClients() {
			if !covers(s.consent(), client) {
				out = append(out, Reason{Code: "jmx-client", Node: m.node, Except: client, NeedsPerson: true,
					Cause: cause.Cause{Code: cause.JMXClient, Node: m.node, Client: client, WayOn: cause.AllowClient, Except: client}})
			}
		}
	}
	return out
}

// carriesOut reports whether the run is on its way to the result of a stage that is not optional.
func (r *run) carriesOut(stage string) bool {
	if r.Secure == nil || r.Back {
		return false
	}
	return r.Secure.runs(stage)
}

// restrictsAccess reports whether the current pass turns on logins or permissions.
func (r *run) restrictsAccess() bool {
	return r.turnsOn(StageLogins) || r.turnsOn(StagePermissions)
}

// turnsOn reports whether the current pass is the last, and carries out a stage.
func (r *run) turnsOn(stage string) bool { return r.Level == nodeconfig.Require && r.carriesOut(stage) }

// addsLogins reports whether a subject begins to ask for logins.
func (s step) addsLogins() bool {
	isOpen := func(m *member) bool { return !m.Origin.HasLogins() }
	return s.turnsOn(StageLogins) && slices.ContainsFunc(s.subjects, isOpen)
}

// rolesWithoutRights holds the pass that turns on permissions for each client whose role was created after the grants were written.
// That role has no grant from the run, so Cassandra would begin to refuse its queries.
func (s step) rolesWithoutRights() (out []Reason) {
	if !s.turnsOn(StagePermissions) {
		return nil
	}

	for _, c := range s.recentClients(s.clients(), s.Allowed) {
		isBundle := strings.HasPrefix(c.User, bundle.RolePrefix) // it has the rights of its application
		hasRights := isBundle || slices.Contains(s.Secure.Covered, c.User)
		if isLoggedIn(c) && !hasRights {
			out = append(out, clientReason(c, "role-without-rights", cause.Cause{Code: cause.RoleWithoutRights}))
		}
	}
	return out
}

// clientsWithoutCanary holds the pass that turns on logins for each client that has not shown a password to a canary. A client
// without a password shows no error while any node is open, because its driver uses that node. It would lose all access when the
// last open node restarts.
func (s step) clientsWithoutCanary() (out []Reason) {
	if !s.addsLogins() {
		return nil
	}

	// The operator must learn of all such clients while the quiet period lasts, not when their data centre's turn has come.
	names := []string{s.node(s.subjects[0].node).Datacenter}
	if s.hasQuietPeriod() {
		names = s.watch.datacenters
	}

	all := s.datacenters(s.facts)
	for _, name := range names {
		out = append(out, s.suspectsIn(all[name])...)
	}
	return out
}

func (s step) suspectsIn(d canaryDatacenter) (out []Reason) {
	d.Next = s.subjects[0].node
	for _, x := range d.Suspects(s.recentClients(s.clients(), s.Allowed), s.quietSince()) {
		switch {
		case len(d.Canaries) == 0:
			out = append(out, clientReason(x.Client, "client-unproved", cause.Cause{Code: cause.UsesOneNode, Node: d.Next}))
		case x.LoggedIn == 0:
			out = append(out, clientReason(x.Client, "client-avoids-canary", cause.Cause{Code: cause.AvoidsCanary, Node: d.Canaries[0]}))
		default:
			out = append(out, clientReason(x.Client, "client-avoids-canary",
				cause.Cause{Code: cause.SecondClient, Node: d.Canaries[0], Count: int(x.Open), Of: int(x.LoggedIn)}))
		}
	}
	return out
}

// unconfirmedClients holds the patch that turns on logins until the operator has confirmed each client of the pods. One patch
// changes all pods, so no canary can show which clients lack a password before they lose access.
func (s step) unconfirmedClients() (out []Reason) {
	if !s.addsLogins() {
		return nil
	}

	for _, c := range s.recentClients(s.clients(), s.Allowed) {
		usesPods := slices.ContainsFunc(c.Nodes, s.isPod) // a canary tests the others
		if usesPods && !isLoggedIn(c) {
			out = append(out, clientReason(c, "client-unproved", cause.Cause{Code: cause.UsesPods}))
		}
	}
	return out
}

// sparesDefaultRole reports whether the retirement waits for the users of the role cassandra. If the role has come back, its
// sessions may be an intruder's, and must not keep it.
func (s step) sparesDefaultRole() bool {
	if s.Secure.RetiresAgain {
		return false
	}
	return s.Secure.runs(StageRetire) && !slices.Contains(s.Allowed, allClients)
}

// defaultRoleUsers holds the retirement of the role cassandra while a client or an agent logs in with it. The retirement ends that
// login, and takes the role's rights away.
func (s step) defaultRoleUsers() (out []Reason) {
	const code = "default-role-in-use"
	if !s.sparesDefaultRole() {
		return nil
	}

	for _, c := range s.recentClients(s.clients(), s.Allowed) {
		if c.User == nodeconfig.DefaultRole {
			out = append(out, clientReason(c, code, cause.Cause{Code: cause.UsesDefaultRole}))
		}
	}

	for _, n := range s.nodes {
		if n.Migration.GetLinks().GetUsesDefaultRole() {
			out = append(out, Reason{Code: code, Node: n.Node, NeedsPerson: true, Cause: cause.Cause{Code: cause.AgentUsesDefaultRole, Node: n.Node}})
		}
	}
	return out
}

// quietSince is one quiet period before the last health request.
func (r *run) quietSince() time.Time { return time.UnixMilli(r.Asked).Add(-r.Spec.Quiet) }

// recentClients returns the clients that were seen since then, and are not allowed.
func (r *run) recentClients(seen ring.SeenClients, allowed []string) (out []ring.Client) {
	for _, c := range seen.Clients {
		switch {
		case c.Last.Before(r.quietSince()):
		case r.Secure != nil && c.Driver == ring.ControllerDriver: // the run's own session
		case covers(allowed, c.Address):
		default:
			out = append(out, c)
		}
	}
	return out
}

func driverOf(c ring.Client) string { return strings.TrimSpace(c.Driver + " " + c.DriverVersion) }

func clientReason(c ring.Client, code string, why cause.Cause) Reason {
	why.Client = fmt.Sprintf("%s (user %q, driver %q)", c.Address, c.User, driverOf(c))
	why.WayOn, why.Except = cause.AllowClient, c.Address
	return Reason{Code: code, Since: c.First, Except: c.Address, NeedsPerson: true, Cause: why}
}
