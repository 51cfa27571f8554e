package securing

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

var (
	overTLS   = ring.Client{TLS: "TLSv1.3", User: anonymousUser}
	encrypted = from(stockSettings.After(nodeconfig.Require, false))
)

func loggedIn(role string) ring.Client { return ring.Client{TLS: overTLS.TLS, User: role} }

func excusing(client string) change { return func(s *scene) { s.Excused = []string{client} } }

func withLogins(nodes string) change {
	return onMembers(nodes, func(m *member) { m.Origin.Authenticator = nodeconfig.Passwords })
}

func canariesIn(datacenters ...string) change {
	return func(s *scene) { s.Secure.Canaries = datacenters }
}

func clearedIn(datacenters ...string) change {
	return func(s *scene) { s.Secure.Cleared = append([]string{}, datacenters...) }
}

func TestWhichClientsAPassWouldRefuse(t *testing.T) {
	plain := client("a", ring.Client{})
	serverOnly := stockSettings
	serverOnly.Client.Enabled = true

	r := inPass(t, nodeconfig.Require, gateAt(beforeEdit, step.refusedClients))
	r.gives("plaintext-client", "one in plaintext", plain)
	r.gives("", "one with TLS", client("a", overTLS))
	r.gives("tls-client", "which may have no certificate", from(serverOnly), client("a", overTLS))
	r.gives("", "the port refuses plaintext already", from(serverOnly), plain)
	r.gives("", "it has left", client("a", ring.Client{Last: time.Unix(1, 0)}))
	r.gives("", "a controller", client("a", ring.Client{Driver: ring.ControllerDriver}))
	r.gives("", "it is allowed", plain, allowing("192.0.2.0/24"))
	r.gives("plaintext-client", "others are", plain, allowing("198.51.100.0/24"))
	r.gives("", "all are", plain, allowing(allClients))
	r.gives("", "it was allowed for this pass", plain, excusing(allClients))
	r.gives("", "the node only restarts once more", plain, runsAt("a", nodeconfig.Require))

	r = inPass(t, nodeconfig.Require, gateAt(beforePass, step.refusedClients), plain)
	r.gives("plaintext-client", "it was allowed for the previous pass", excusing(allClients))
	r.gives("plaintext-client", "the nodes have the settings early", runsAt("abcdefghi", nodeconfig.Require))
	ruleOf(t, MutualTLS, nodeconfig.Require, "a", r.ask).gives("plaintext-client", "a migration has no session of its own",
		client("a", ring.Client{Driver: ring.ControllerDriver}))

	certificate := rule{t, r.start, hasCause(cause.NeedsCertificate, beforePass, step.refusedClients)}
	certificate.gives(true, "it needs a certificate")
	certificate.gives(true, "on some nodes", skipping(StageClientCertificates), onMembers("a", func(m *member) {
		m.Origin.Authenticator, m.Origin.Client = nodeconfig.Certificates, nodeconfig.Client{Optional: true, ClientAuth: "true"}
	}))
	certificate.gives(false, "it needs none", skipping(StageClientCertificates))

	skip := rule{t, r.start, hasCause(cause.CertificatesByDefault, beforePass, step.refusedClients)}
	skip.gives(true, "the run can do without")
	skip.gives(false, "it does", skipping(StageClientCertificates))
	skip.gives(false, "the operator has added them", func(s *scene) { s.Spec.Add = []string{StageClientCertificates} })
	skip.gives(false, "the goal has no stages", func(s *scene) { s.Secure = nil })
	rule{t, r.start, func(s *scene) any {
		back := s.step(beforePass, "")
		back.impact.certificate = true
		return back.offerNoCertificates(cause.Cause{}).Case
	}}.gives("", "a rollback has no other goal", goingBack)
	rule{t, r.start, hasCause(cause.CertificatesByDefault, beforeEdit, step.refusedClients)}.gives(false, "files are edited already")

	mapping := func(level int) rule {
		return ruleOf(t, Logins, level, "a", advises("ADD IDENTITY", beforePass, step.refusedClients), withLogins("a"), client("a", overTLS))
	}
	mapping(nodeconfig.Logins).gives(true, "certificates become logins")
	mapping(nodeconfig.Require).gives(false, "they stop being logins", goingBack)
	ruleOf(t, Logins, nodeconfig.Logins, "a", r.ask, client("a", overTLS)).gives("", "they are logins already",
		onMembers("a", func(m *member) { m.Origin.Authenticator = nodeconfig.Certificates }))
}

func TestRemoteUsersOfJMXHoldThePassThatClosesIt(t *testing.T) {
	reported := func(names ...string) change { return func(s *scene) { s.Spec.OptionalStages = names } }
	remote := onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.Doors.JmxClients = []string{clientHost} })

	r := inPass(t, nodeconfig.Require, gateAt(beforeEdit, step.jmxUsers), remote, reported(nodeconfig.JMXClosed))
	r.gives("jmx-client", "it closes")
	r.gives("", "it stays open", reported())
	r.gives("", "it gets a login", reported(nodeconfig.JMXClosed, nodeconfig.JMXLogin))
	r.gives("", "the operator has asked for it", func(s *scene) { s.Spec.Add = s.Spec.OptionalStages })
	r.gives("", "the user is allowed", allowing(allClients))
	inPass(t, nodeconfig.Encrypt, r.ask, remote).gives("", "an earlier pass", reported(nodeconfig.JMXClosed))
}

func TestEachRoleHasRightsBeforePermissionsAreChecked(t *testing.T) {
	shop, application := client("a", loggedIn("shop")), client("a", loggedIn(bundle.RolePrefix+"1"))

	r := inPass(t, nodeconfig.Require, gateAt(beforeEdit, step.rolesWithoutRights))
	r.gives("role-without-rights", "a new role", shop)
	r.gives("role-without-rights", "in a ring that had logins", shop, func(s *scene) { s.Secure.Had = []string{StageLogins} })
	r.gives("", "a role with grants", shop, func(s *scene) { s.Secure.Covered = []string{"shop"} })
	r.gives("", "a bundle's role", application)
	r.gives("", "no login", client("a", overTLS))
	r.gives("", "no permissions", shop, skipping(StagePermissions))
	r.gives("", "the way back", shop, goingBack)

	r = inPass(t, nodeconfig.Require, func(s *scene) any { return s.restrictsAccess() })
	r.gives(true, "only logins", skipping(StagePermissions))
	r.gives(true, "only permissions", skipping(StageLogins))
	r.gives(false, "a goal without stages", func(s *scene) { s.Secure = nil })
}

func TestEachClientShowsAPasswordBeforeTheLastOpenNodeCloses(t *testing.T) {
	r := inPass(t, nodeconfig.Require, gateAt(beforeEdit, step.clientsWithoutCanary), done("bg"))
	r.gives("client-avoids-canary", "it avoids the canary", client("ac", overTLS))
	r.gives("client-avoids-canary", "that of another data centre", client("hi", overTLS))
	r.gives("", "whose quiet period is over", client("hi", overTLS), canariesIn("dc0"), clearedIn("dc0"))
	r.gives("", "all clients are allowed", client("ac", overTLS), allowing(allClients))
	r.gives("", "no logins", client("ac", overTLS), skipping(StageLogins))
	r.gives("", "the node has them already", client("cd", overTLS), withLogins("a"))
	rule{t, r.start, hasCause(cause.AvoidsCanary, beforeEdit, step.clientsWithoutCanary)}.gives(true, "the message", client("ac", overTLS))

	alone := ruleOf(t, Secure, nodeconfig.Require, "a|b", r.ask, encrypted)
	alone.gives("client-unproved", "the only node of its data centre", client("a", overTLS))
	alone.gives("", "a client of a later data centre", client("b", overTLS))

	r = inPass(t, nodeconfig.Require, gateAt(beforePatch, step.unconfirmedClients), pods("a"))
	r.gives("client-unproved", "a client of a pod", client("a", overTLS))
	r.gives("", "with a login", client("a", loggedIn("shop")))
	r.gives("", "a client of hosts", client("b", overTLS))
	r.gives("", "no logins", client("a", overTLS), skipping(StageLogins))

	r = ruleOf(t, Secure, nodeconfig.Require, "a|b|cd e|fg h", nextNodes)
	r.gives("c", "a data centre with a second node goes first")
	r.gives("f", "each gets a canary", done("c"))
	r.gives("f", "or has one", withLogins("d"))
	r.gives("a", "the only nodes follow in order", done("cf"))
	ruleOf(t, Secure, nodeconfig.Require, "a b|c", nextNodes).gives("c", "but before the rest", done("a"))
	r.gives("a", "no logins", skipping(StageLogins))

	r = inPass(t, nodeconfig.Encrypt, func(s *scene) any { return s.datacenters(s.facts)["dc0"].Canaries })
	r.gives("[]", "a restart in an earlier pass makes no canary", done("a"))
}

func TestAWrongPasswordHoldsTheLogins(t *testing.T) {
	failed := func(ago time.Duration, role string) change {
		return func(s *scene) {
			s.Secure.noteFailedLogin(failedLogin{Address: clientHost, Role: role, Last: s.ago(ago)})
		}
	}

	r := inPass(t, nodeconfig.Require, gateAt(beforeEdit, step.wrongPasswords))
	r.gives("wrong-password", "one client fails twice", failed(0, "shop"), failed(0, ""))
	r.gives("", "it has stopped", failed(time.Hour, ""))
	r.gives("", "it is allowed", failed(0, ""), allowing(allClients))
	inPass(t, nodeconfig.Require, advises("shop", beforeEdit, step.wrongPasswords)).gives(true, "its role is named", failed(0, "shop"))

	r = inPass(t, nodeconfig.Require, func(s *scene) any { return s.isAddingLogins() })
	r.gives(true, "failures count in this pass")
	r.gives(false, "not after it", done("abcdefghi"))
	r.gives(false, "nor after an abort", func(s *scene) { s.Ended = 1 })
}

func TestTheDefaultRoleStaysWhileItIsUsed(t *testing.T) {
	agent := onLinks("a", func(l *agentv1.LinkCheck) { l.UsesDefaultRole = true })

	r := inPass(t, nodeconfig.Require, gateAt(beforeRetire, step.defaultRoleUsers))
	r.gives("default-role-in-use", "by a client", client("a", loggedIn(nodeconfig.DefaultRole)))
	r.gives("default-role-in-use", "by an agent", agent)
	r.gives("", "it has come back, perhaps for an intruder", agent, func(s *scene) { s.Secure.RetiresAgain = true })
	r.gives("", "all clients are allowed", agent, allowing(allClients))
	r.gives("", "it is not retired", agent, skipping(StageRetire))
}

// watchAt asks how the agents must have listed their clients before a step.
func watchAt(at moment) func(*scene) any {
	return func(s *scene) any {
		switch w := s.step(at, "a").watch; {
		case w == nil:
			return "none"
		case w.isPassive:
			return "old lists"
		case w.period == 0:
			return "new lists"
		}
		return "quiet period"
	}
}

func TestHowLongClientsAreWatchedBeforeAStep(t *testing.T) {
	noAccess := skipping(StageLogins, StagePermissions)

	r := inPass(t, nodeconfig.Require, watchAt(beforePass))
	r.gives("quiet period", "a pass that refuses clients")
	r.gives("none", "all are allowed", allowing(allClients))
	r.gives("none", "it refuses none", encrypted)
	inPass(t, nodeconfig.Require, watchAt(beforeRestart)).gives("none", "a restart")

	r = inPass(t, nodeconfig.Require, watchAt(beforeEdit))
	r.gives("new lists", "an edit that refuses clients", noAccess)
	r.gives("none", "all are allowed", allowing(allClients))
	r.gives("new lists", "before a canary")
	r.gives("old lists", "the agents report changes", watching)
	r.gives("new lists", "not all have begun to", watching, unanswered("c"))
	r.gives("new lists", "one cannot", watching, onLinks("c", func(l *agentv1.LinkCheck) { l.Watches = false }))
	r.gives("quiet period", "after a canary", done("b"), watching)
	r.gives("new lists", "without logins there is none", done("b"), skipping(StageLogins))
	r.gives("new lists", "it has been watched", done("b"), canariesIn("dc0"), clearedIn("dc0"))
	r.gives("quiet period", "the watch has only begun", done("b"), canariesIn("dc0"))
	r.gives("quiet period", "the watch was from before it", done("b"), clearedIn("dc0"))
	r.gives("new lists", "a data centre with a second node needs none first", encrypted)

	r = ruleOf(t, Secure, nodeconfig.Require, "a|b c", watchAt(beforeEdit))
	r.gives("new lists", "the only node was watched before the pass")
	r.gives("quiet period", "the operator waived that", excusing(allClients))
	r.gives("quiet period", "the pass needed no watch", encrypted)
	r.gives("new lists", "it has been watched", encrypted, clearedIn("dc0"))
	inPass(t, nodeconfig.Encrypt, func(s *scene) any { return s.lastPassHasWatch() }).gives(true, "a waiver of an earlier pass", excusing(allClients))

	r = inPass(t, nodeconfig.Require, watchAt(beforePatch), pods("a"))
	r.gives("new lists", "a patch whose pass was watched")
	r.gives("quiet period", "it was not", encrypted)
	r.gives("old lists", "it adds only permissions", encrypted, skipping(StageLogins))
	r.gives("none", "it concerns no client", encrypted, noAccess)

	rule{t, r.start, func(s *scene) any { return s.step(beforePatch, "a").hasQuietPeriod() }}.gives(false, "permissions need no quiet period",
		encrypted, skipping(StageLogins))

	both := all(canariesIn("dc0", "dc1"), clearedIn("dc0", "dc1"))
	r = inPass(t, nodeconfig.Require, watchAt(beforeRetire))
	r.gives("new lists", "canaries have shown all roles", both)
	r.gives("quiet period", "one watch was cut short", both, clearedIn("dc0"))
	r.gives("quiet period", "a canary is missing", canariesIn("dc0"))
	r.gives("none", "the role stays", skipping(StageRetire))
}

func TestAQuietPeriodCountsOnlyWhileAllListTheirClients(t *testing.T) {
	listedAgo := func(d time.Duration) change { return func(s *scene) { s.Listed = s.ago(d) } }
	kept := func(at moment) func(*scene) any {
		return func(s *scene) any {
			s.step(at, "a").keepWatch()
			return fmt.Sprint(s.Listed == s.Asked, s.Watched == s.Asked, s.Secure.Canaries, s.Secure.Cleared)
		}
	}

	r := inPass(t, nodeconfig.Require, kept(beforeEdit), listedAgo(time.Minute))
	r.gives("true false [] []", "a list without a quiet period")
	r.gives("false false [] []", "one agent has not answered", unanswered("c"))
	r.gives("false false [] []", "old lists are enough", watching)
	r.gives("true true [dc0] []", "a new canary", done("b"), clearedIn("dc0"))
	r.gives("true false [dc0] [dc0]", "it has been watched", done("b"), canariesIn("dc0"))
	r.gives("true false [dc0] []", "not for long enough", done("b"), canariesIn("dc0"), func(s *scene) { s.Watched = s.ago(time.Minute) })

	r = inPass(t, nodeconfig.Require, gateAt(beforeEdit, step.unwatchedClients))
	r.gives("checking", "the lists are old", listedAgo(time.Hour))
	r.gives("", "that is enough", listedAgo(time.Hour), watching)
	r.gives("clients-unknown", "a node is blind", blind("c"))
	r.gives("", "none is, just after a restart", justRestarted, unanswered("c"))
	r.gives("clients-unknown", "its agent is away", away("c"))
	r.gives("", "it is down, and others show its clients", blind("c"), stopped("c"))
	r.gives("clients-unknown clients-unknown clients-unknown", "its whole data centre is down", blind("g"), blind("h"), blind("i"), stopped("ghi"))
	r.gives("clients-unknown", "it is the only canary", blind("c"), done("c"), stopped("c"))
	r.gives("", "there is another", blind("c"), done("ce"), stopped("c"), canariesIn("dc0"), clearedIn("dc0"))
	r.gives("", "no canary is needed", blind("c"), done("c"), stopped("c"), skipping(StageLogins))
	r.gives("", "it is removed", func(s *scene) { s.seen.Looks = append(s.seen.Looks, ring.Look{Node: "z", Unseen: "gone"}) })

	isNew := onNodes("c", func(n *storeupdate.NodeStatus) { n.Met, n.Running = false, false })
	r.gives("", "it has never started", blind("c"), isNew)
	r.gives("clients-unknown", "it runs outside the ring", blind("c"), onNodes("c", func(n *storeupdate.NodeStatus) { n.Met = false }))
	r.gives("clients-unknown", "it has stopped unseen", blind("c"), onNodes("c", func(n *storeupdate.NodeStatus) { n.Running = false }))
	rule{t, r.start, hasCause(cause.ListerStopped, beforeEdit, step.unwatchedClients)}.gives(true, "the remedy", blind("c"),
		onNodes("c", func(n *storeupdate.NodeStatus) { n.Running = false }))

	cut := onLook("c", func(l *ring.Look) { l.Truncated = true })
	r.gives("clients-unknown", "a cut list may hide a role", cut)
	r.gives("", "but no client in plaintext", cut, skipping(StageLogins, StagePermissions))
	r.gives("clients-unknown", "unless the agent has read only a part", cut, skipping(StageLogins, StagePermissions),
		onNodes("c", func(n *storeupdate.NodeStatus) { n.Connections = maxConnections }))

	r = rule{t, inPass(t, nodeconfig.Require, nil, skipping(StageLogins)).start, r.ask}
	unreadable := onLook("c", func(l *ring.Look) { l.Unseen = "timeout" })
	r.gives("checking", "it is just back", unreadable, done("c"), justRestarted, unanswered("c"))
	r.gives("clients-unknown", "it has answered since", unreadable, done("c"), justRestarted)
	r.gives("clients-unknown", "another is just back", unreadable, done("e"), justRestarted, unanswered("c"))
	r.gives("checking", "it has just got its login", blind("c"), justRestarted)
	r.gives("clients-unknown", "it will get none", blind("c"), justRestarted, func(s *scene) { s.Secure.RolesWritten = false })
	r.gives("clients-unknown", "the goal has no roles", blind("c"), justRestarted, func(s *scene) { s.Secure = nil })

	r = ruleOf(t, Secure, nodeconfig.Require, "abc def ghi", r.ask, skipping(StageLogins), byRack, ringWith())
	r.gives("", "its rack is restarting", done("bc"), away("c"))
	r.gives("clients-unknown", "the next node itself is blind", done("bc"), blind("a"))
	r.gives("clients-unknown", "a node of another rack is", done("bc"), away("d"))
	r.gives("clients-unknown", "the turn of its rack is over", done("de"), away("d"))
}

func TestABriefClientHoldsAStepThatMayCutItOff(t *testing.T) {
	brief := func(node string, ago time.Duration) change {
		return func(s *scene) {
			onLook(node, func(l *ring.Look) {
				l.History.Clients = []*agentv1.BriefClient{{Address: netip.MustParseAddr(clientHost).AsSlice(), Time: timestamppb.New(s.now.Add(-ago))}}
			})(s)
		}
	}

	r := inPass(t, nodeconfig.Require, gateAt(beforeEdit, step.briefClients), brief("c", 0))
	r.gives("brief-client", "the edit refuses plaintext", skipping(StageLogins))
	r.gives("brief-client", "it adds logins", encrypted)
	r.gives("", "it adds only permissions", encrypted, skipping(StageLogins))
	r.gives("", "it concerns no client", encrypted, skipping(StageLogins, StagePermissions))
	r.gives("", "it came before the quiet period", brief("c", 2*time.Hour))
	r.gives("", "it is allowed", allowing(clientHost+"/32"))
	r.gives("", "its node has refused it", done("c"))
	r.gives("", "its node is removed", onLook("c", func(l *ring.Look) { l.Node = "z" }))
	r.gives("", "a node is blind", blind("d"))
	r.gives("", "there is no quiet period", func(s *scene) { s.Spec.Quiet = 0 })
	rule{t, r.start, func(s *scene) any { return s.step(beforeEdit, "a").readsHistory() }}.gives(true, "logins without a quiet period", encrypted)
	inPass(t, nodeconfig.Require, gateAt(beforeRetire, step.briefClients), skipping(StageLogins), done("abcdefghi")).
		gives("brief-client", "it may be cassandra", brief("c", 0))

	r = inPass(t, nodeconfig.Require, func(s *scene) any { return s.step(beforePass, "a").historyGap() != "" },
		onLook("c", func(l *ring.Look) { l.History.Full = true }))
	r.gives(true, "the history is incomplete")
	r.gives(false, "but no gate reads it", func(s *scene) { s.Spec.Quiet = 0 })

	needs := func(impact clientImpact) func(*scene) any {
		return func(s *scene) any { return s.needsOfUnknown(impact) }
	}
	start := inPass(t, 0, nil).start
	rule{t, start, needs(clientImpact{plaintext: true, certificate: true})}.gives("use TLS with a client certificate", "the way back", goingBack)
	rule{t, start, needs(clientImpact{plaintext: true})}.gives("use TLS", "no roles", skipping(StageLogins, StageRetire))
	rule{t, start, needs(clientImpact{tls: "x"})}.gives("connect with the new settings", "no stages", func(s *scene) { s.Secure = nil })
	rule{t, start, needs(clientImpact{})}.gives("log in with a role of its own", "logins", skipping(StageRetire))
	rule{t, start, needs(clientImpact{})}.gives("log in with a role of its own", "retirement", skipping(StageLogins))

	r = inPass(t, 0, func(s *scene) any { return len((&draft{run: s.run, facts: s.facts}).briefClients()) }, brief("c", 0))
	r.gives(1, "the plan names it")
	r.gives(0, "unless the run cuts off none", encrypted, skipping(StageLogins, StageRetire))
}

func TestAPlanNamesOnlySomeOfManyClients(t *testing.T) {
	if got, want := few.Join(letters("abcdefghijkl"), maxNamed), "a, b, c, d, e, f, g, h, i, j and 2 more"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
