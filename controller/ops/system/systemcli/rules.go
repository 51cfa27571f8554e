package systemcli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// limits of the rules; check's flags change those of leaves.
type limits struct {
	leafWarning, leafCritical time.Duration
}

// Defaults: 21 days is the repair floor of renewal, below 24 h nothing is left to try twice.
var defaultLimits = limits{leafWarning: 21 * 24 * time.Hour, leafCritical: 7 * 24 * time.Hour}

const (
	caWarning, caCritical = 180 * 24 * time.Hour, 60 * 24 * time.Hour
	frozenLong            = 24 * time.Hour
)

// authorityExpires is the condition of a CA near its end.
const authorityExpires = "authority-expires"

// rule is a pure judgement over the facts.
type rule func(f facts, l limits) []finding

// rules by what `csm check` can be asked for. The order is the order in which findings of one severity are shown.
var rules = []struct {
	name  string
	judge []rule
}{
	{"restart", []rule{doNotRestart}},
	{"quorum", []rule{quorumRule}},
	{"controllers", []rule{serverRule, controllerRule, systemRule, tokenRule, noTokenRule, vaultRule}},
	{"expiry", []rule{leafRule, authorityRule, ownRule, pinRule}},
	{"agents", []rule{nodeRule, graceRule}},
	{"freeze", []rule{freezeRule, holdRule}},
	{"addresses", []rule{addressRule}},
	{"rules", []rule{misreadRule}},
}

// judge runs the rules of these names, all when there are none, and puts the worst first.
func judge(f facts, l limits, names ...string) []finding {
	out := []finding{}
	for _, r := range rules {
		if len(names) > 0 && !slices.Contains(names, r.name) {
			continue
		}
		for _, j := range r.judge {
			out = append(out, j(f, l)...)
		}
	}
	slices.SortStableFunc(out, func(a, b finding) int { return severities[a.Severity] - severities[b.Severity] })
	return out
}

// doNotRestart comes before all else: Cassandra looks at certificates in handshakes only. A node whose leaf has expired goes on
// with the links that stand, and is alone once it restarts.
func doNotRestart(f facts, _ limits) []finding {
	var names []string
	for _, n := range f.nodes {
		for _, s := range n.Stores {
			if n.Instance.Running && !s.NotAfter.IsZero() && s.NotAfter.Before(f.now.Add(24*time.Hour)) && !slices.Contains(names, cli.Short(n.Name)) {
				names = append(names, cli.Short(n.Name))
			}
		}
	}
	if len(names) == 0 {
		return nil
	}
	cluster, _, _ := strings.Cut(names[0], "/")
	return []finding{found(critical, "do-not-restart", names[0], "csm emergency reissue -c "+cluster+" --dry-run",
		fmt.Sprintf("do NOT restart Cassandra on %s: the certificate has expired or ends within a day, and the links that stand outlive it; after a restart no peer would take the node back",
			listed(names))).book("certificate-expired")}
}

func quorumRule(f facts, _ limits) []finding {
	if f.status == nil {
		if fault.Is(f.err, fault.Unavailable) {
			return []finding{found(critical, "no-controller", "", "csm-agent doctor   # on a node: needs no controller",
				"no controller answers. Nodes keep their certificates. Do NOT restart Cassandra on a node whose certificate is about to expire: "+f.err.Error()).book("all-controllers-lost")}
		}
		return []finding{found(critical, "not-asked", "", remedyOf(f.err), f.err.Error())}
	}
	if f.status.Quorum {
		return nil
	}
	return []finding{found(critical, "no-quorum", "system", "csm system controllers   # then start csm-controller on those that are not reachable",
		"the controllers have no quorum: they issue and change nothing. Nodes keep their certificates").book("no-quorum")}
}

// checkBooks are the runbooks for the checks of /readyz.
var checkBooks = map[string]string{"address": "controller-moved", "disk": "disk-full", "clock": "clock-wrong"}

func allControllersAnswer(s *view.Status) bool {
	return s != nil && len(s.Controllers) > 0 &&
		!slices.ContainsFunc(s.Controllers, func(c view.Controller) bool { return !c.Reachable })
}

func serverRule(f facts, _ limits) (out []finding) {
	for _, s := range f.servers {
		switch {
		case s.err == nil:
		case fault.HasReason(s.err, "not-ready"):
			message := fault.From(s.err).Message
			check, _, _ := strings.Cut(message, ":")
			out = append(out, found(warning, "not-ready", s.host, remedyOf(s.err), message).
				book(cmp.Or(checkBooks[check], "controller-lost")))
		case allControllersAnswer(f.status):
			out = append(out, found(warning, "unreachable", s.host,
				"csm context set NAME --server …   # if that controller moved or was removed",
				fault.From(s.err).Message+". All controllers answer each other, so this address may be outdated or blocked").
				book("controller-moved"))
		default:
			out = append(out, found(warning, "unreachable", s.host, "systemctl status csm-controller   # there", fault.From(s.err).Message).book("controller-lost"))
		}
	}
	return out
}

func controllerRule(f facts, _ limits) (out []finding) {
	if f.status == nil {
		return nil
	}
	if f.status.Quorum { // without one, its problem is told by quorumRule
		for _, p := range f.status.Problems {
			sev, book := warning, "controller-lost"
			switch {
			case strings.Contains(p, "clock"):
				book = "clock-wrong"
			case strings.Contains(p, "disk"):
				sev, book = critical, "disk-full"
			case strings.Contains(p, "waits for approval"):
				out = append(out, found(info, "approval", "", "csm system controllers -o wide", p))
				continue
			}
			message, next, _ := strings.Cut(p, ": ")
			out = append(out, found(sev, "problem", "", next, message).book(book))
		}
	}
	versions := map[string]bool{}
	for _, c := range f.status.Controllers {
		if c.Reachable && c.Version != "" {
			versions[c.Version] = true
		}
	}
	if len(versions) > 1 {
		out = append(out, found(info, "versions", "system", "csm system controllers", "the controllers run different versions: finish the upgrade"))
	}
	return out
}

// leafRule looks at what stands in the stores. Below the repair floor renewal has failed for weeks: somebody has to look.
func leafRule(f facts, l limits) (out []finding) {
	for _, n := range f.nodes {
		for _, s := range n.Stores {
			left := s.NotAfter.Sub(f.now)
			if s.NotAfter.IsZero() || left > l.leafWarning {
				continue
			}
			sev := warning
			if left <= l.leafCritical {
				sev = critical
			}
			next, name := "csm node renew "+cli.Short(n.Name)+" --wait", cli.Short(n.Name)
			if !n.Agent.Connected {
				next = "csm-agent doctor   # on " + cli.Short(n.Name)
			}
			message := fmt.Sprintf("the certificate of store %s ends %s; why it was not renewed: %s", s.Name, ui.Ago(f.now, s.NotAfter), n.Why)
			if left <= 0 {
				message = fmt.Sprintf("the certificate of store %s ended %s: do NOT restart this node; why it was not renewed: %s", s.Name, ui.Ago(f.now, s.NotAfter), n.Why)
			}
			out = append(out, found(sev, "leaf-expires", name, next, message).book("certificate-expired"))
		}
	}
	return out
}

// authorityRule repeats what the controllers say of CAs near their end. One of an older release says nothing: then csm looks itself.
func authorityRule(f facts, _ limits) (out []finding) {
	told := map[string]bool{}
	if f.status != nil {
		for _, c := range f.status.Conditions {
			if c.Type == authorityExpires {
				told[c.Resource] = true
				out = append(out, conditionFinding(c.Resource, c))
			}
		}
	}
	for _, a := range f.authorities {
		signs := signing(a.Issuers)
		for _, i := range a.Issuers {
			left := i.NotAfter.Sub(f.now)
			replaced := i.Kind == "issuing" && !slices.ContainsFunc(signs, func(s view.Issuer) bool { return s.Name == i.Name })
			if i.State != "active" || i.NotAfter.IsZero() || left > caWarning || told[i.Name] || replaced || i.Shredded() {
				continue
			}
			sev := warning
			if left <= caCritical {
				sev = critical
			}
			out = append(out, found(sev, authorityExpires, i.Name, "csm ca get "+cli.Short(a.Name),
				fmt.Sprintf("the %s ends %s, and no certificate outlives it", i.Kind, ui.Ago(f.now, i.NotAfter))))
		}
	}
	return out
}

func ownRule(f facts, _ limits) []finding {
	if f.own.IsZero() || f.own.Sub(f.now) > 7*24*time.Hour {
		return nil
	}
	return []finding{found(warning, "own-certificate", "", "csm-controller admin add NAME   # on a controller's host",
		"your own client certificate ends "+ui.Ago(f.now, f.own))}
}

// pinRule: a pin that was good enough to ask is of a root that is still trusted; another one signs already.
func pinRule(f facts, _ limits) []finding {
	if f.status == nil || f.status.CAPin == "" || f.pin == "" || strings.EqualFold(f.pin, f.status.CAPin) {
		return nil
	}
	return []finding{found(warning, "old-pin", "", "csm context set NAME --ca-pin "+f.status.CAPin,
		"the ca_pin of this context is of a root of the system CA that goes: after its retire this context trusts no controller")}
}

// Conditions are what the controllers found wrong with the system and with each node: status, node lists and metrics count the same ones.

func systemRule(f facts, _ limits) (out []finding) {
	if f.status == nil {
		return nil
	}
	if f.status.Nodes == nil {
		out = append(out, found(warning, "older-controller", "system", "csm system controllers", "the controller that answers is older than csm and does not judge nodes: finish the upgrade"))
	}
	for _, c := range f.status.Conditions {
		if c.Type != authorityExpires { // authorityRule
			out = append(out, conditionFinding("system", c))
		}
	}
	return out
}

func nodeRule(f facts, _ limits) []finding {
	return nodeFindings(f, func(kind string) bool { return kind != "held" && kind != "leaf-expires" }) // holdRule, leafRule
}

func holdRule(f facts, _ limits) []finding {
	return nodeFindings(f, func(kind string) bool { return kind == "held" })
}

func nodeFindings(f facts, of func(kind string) bool) (out []finding) {
	for _, n := range f.nodes {
		for _, c := range n.Conditions {
			if of(c.Type) {
				out = append(out, conditionFinding(cli.Short(n.Name), c))
			}
		}
	}
	return out
}

func conditionFinding(subject string, c view.Condition) finding {
	return found(severityOf(c), c.Type, subject, c.Remedy, c.Message).book(books[c.Type])
}

// severityOf translates the severities of resources into those of findings.
func severityOf(c view.Condition) string {
	if c.Severity == "error" {
		return critical
	}
	return c.Severity
}

// books are the runbooks of conditions.
var books = map[string]string{"agent-away": "agent-not-heard", "agent-suspended": "identity-conflict", "copied-state": "identity-conflict", "held": "frozen-too-long",
	"expires-frozen": "frozen-too-long", "store-failed": "proof-fails", "store-rolled-back": "proof-fails", "store-contested": "store-contested", "leaf-revoked": "ca-compromised",
	"no-backup": "backup-old", "backup-old": "backup-old", "crl-late": "revocation-late", "ocsp-late": "revocation-late",
	"controller-moved": "controller-moved", "state-rolled-back": "state-rolled-back",
	"drill-failed": "drill-failed", "drill-slower": "drill-failed", "drill-overdue": "drill-failed"}

// graceRule keeps an exception in sight while it lasts.
func graceRule(f facts, _ limits) []finding {
	if f.status == nil || f.status.Grace == nil {
		return nil
	}
	return []finding{found(info, "grace", "system", "csm system grace --end --reason WHY", "agents may renew identities that expired however long ago, until "+f.status.Grace.Until.Format(time.RFC3339)+": "+f.status.Grace.Reason)}
}

// freezeRule: frozen is a decision of a person, and a forgotten one lets certificates run out.
func freezeRule(f facts, l limits) (out []finding) {
	freezes := map[string]view.Freeze{}
	if f.status != nil {
		for _, z := range f.status.Freezes {
			freezes[z.Scope] = z
		}
	}
	for _, n := range f.nodes {
		if n.Frozen != nil {
			freezes[n.Frozen.Scope] = *n.Frozen
		}
	}
	for _, scope := range slices.Sorted(maps.Keys(freezes)) {
		z := freezes[scope]
		sev, why := info, ""
		if f.now.Sub(z.Since) > frozenLong {
			sev, why = warning, ", longer than a day"
		}
		if ends := endsUnder(f, scope, l); len(ends) > 0 {
			sev, why = critical, fmt.Sprintf("; under it the certificates of %s run out", listed(ends))
		}
		out = append(out, found(sev, "frozen", scope, "csm "+unfreezeCommand(scope), fmt.Sprintf("frozen since %s by %s (%s)%s", ui.Ago(f.now, z.Since), cli.ActorName(z.Actor), z.Reason, why)).book("frozen-too-long"))
	}
	return out
}

// endsUnder names the nodes under a freeze with a leaf that is due.
func endsUnder(f facts, scope string, l limits) (out []string) {
	for _, n := range f.nodes {
		if scope != "system" && n.Name != scope && !strings.HasPrefix(n.Name, scope+"/") {
			continue
		}
		for _, s := range n.Stores {
			if !s.NotAfter.IsZero() && s.NotAfter.Sub(f.now) <= l.leafWarning {
				out = append(out, cli.Short(n.Name))
				break
			}
		}
	}
	return out
}

func unfreezeCommand(scope string) string {
	switch {
	case scope == "system":
		return "system unfreeze --reason WHY"
	case resource.Segment(scope, "nodes") != "":
		return "node unfreeze " + cli.Short(scope) + " --reason WHY"
	case resource.Segment(scope, "clusters") != "":
		return "cluster unfreeze " + resource.Last(scope) + " --reason WHY"
	}
	return "tenant unfreeze " + resource.Last(scope) + " --reason WHY"
}

// listed shortens a list of names for a sentence.
func listed(names []string) string {
	if len(names) > 5 {
		return strings.Join(names[:5], ", ") + fmt.Sprintf(" and %d more", len(names)-5)
	}
	return strings.Join(names, ", ")
}
