package nodehealth

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

// Obstacle codes that other packages check for.
const (
	NotOnboarded  = "not-onboarded"
	NotTakenOver  = "not-taken-over"
	NamesRequired = "names-required"
)

var (
	storeFailed = health.Define(health.Kind{Type: "store-failed", Scope: health.Node, Severity: health.Error,
		Check: health.CheckAgents, Runbook: "proof-fails", Causes: []*health.Kind{health.LeafExpires},
		Doc: "The agent could neither install nor restore a store."})
	storeContested = health.Define(health.Kind{Type: "store-contested", Scope: health.Node, Severity: health.Error,
		Check: health.CheckAgents, Runbook: "store-contested", Causes: []*health.Kind{health.LeafExpires},
		Doc: "Another tool writes a store."})
	storeRolledBack = health.Define(health.Kind{Type: "store-rolled-back", Scope: health.Node,
		Severity: health.Warning, Check: health.CheckAgents, Runbook: "proof-fails",
		Causes: []*health.Kind{health.LeafExpires}, Doc: "The last install of a store was rolled back."})
	leafRevoked = health.Define(health.Kind{Type: "leaf-revoked", Scope: health.Node, Severity: health.Error,
		Check: health.CheckAgents, Runbook: "ca-compromised", Doc: "A store holds a revoked certificate."})
	storeUnread = health.Define(health.Kind{Type: "store-unread", Scope: health.Node, Severity: health.Warning,
		Check: health.CheckAgents, Doc: "The agent cannot read a certificate from a store that CSM did not write."})
	storeReplaced = health.Define(health.Kind{Type: "store-replaced", Scope: health.Node, Severity: health.Warning,
		Check: health.CheckAgents, Runbook: "store-contested", Causes: []*health.Kind{health.LeafExpires},
		Doc: "Other files have replaced those that CSM wrote."})
	notOnboarded = health.Define(health.Kind{Type: NotOnboarded, Scope: health.Node, Severity: health.Warning,
		Check: health.CheckAgents, Causes: []*health.Kind{health.LeafExpires},
		Doc: "A store has the certificate of another CA, and the cluster is not onboarded."})
	notTakenOver = health.Define(health.Kind{Type: NotTakenOver, Scope: health.Node, Severity: health.Warning,
		Check: health.CheckAgents, Causes: []*health.Kind{health.LeafExpires},
		Doc: "A store trusts the cluster's CA, but still has the certificate of another one."})
	gaveUp = health.Define(health.Kind{Type: "gave-up", Scope: health.Node, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckAgents, StopsRenewal: true,
		Causes: []*health.Kind{health.LeafExpires, storeRolledBack}, WaitsFor: "node:renew",
		Doc: "A store failed so often within a day that it is not retried."})
	moveRefused = health.Define(health.Kind{Type: "move-refused", Scope: health.Node, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckAgents, StopsRenewal: true, Causes: []*health.Kind{health.LeafExpires},
		Doc: "The agent refused a change for a reason that a retry cannot fix."})
	renewalFails = health.Define(health.Kind{Type: "renewal-fails", Scope: health.Node, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckAgents, StopsRenewal: true,
		Causes: []*health.Kind{health.LeafExpires}, Doc: "The last attempt to change a store failed before anything was written."})
	namesRequired = health.Define(health.Kind{Type: NamesRequired, Scope: health.Node, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckAgents, StopsRenewal: true, Causes: []*health.Kind{health.LeafExpires},
		Doc: "The node's names lack an address that its next certificate needs."})
)

const trustsBoth = "the node trusts CSM's CA, but its certificate is from another CA"

// permanentRefusals are the reasons for refusing a move that a retry cannot fix.
var permanentRefusals = []string{"key-not-allowed", "key-unsupported", "name-not-allowed", "wrong-names", "no-way-back",
	"store-unreadable", "store-unwritable"}

// routineRefusals end by themselves, or have a condition of their own. Any other refusal is a problem, even one that this release
// does not know.
var routineRefusals = []string{"nothing-to-do", "no-target", "old-generation", "node-not-normal", "held", "frozen", "interrupted",
	"reload-budget", "store-contested", "store-changed"}

func (n Facts) storeProblems() (out []problem) {
	for _, s := range n.Stores {
		found := n.fileProblems(s)
		for _, c := range slices.Concat(n.foreignConditions(s), n.moveConditions(s)) {
			p := blocking(c)
			p.expected = n.State != active || !n.isManaged() // nothing was asked of this agent yet
			found = append(found, p)
		}

		if f := s.Failure; f.isRetried() && len(found) == 0 {
			found = append(found, problem{Condition: renewalFails.On(n.Name, "store %s cannot be renewed: %s", s.ID, f.Detail).From(f.Time).
				Fix("correct the cause; the agent retries after a pause, and {} does so at once", "csm node renew "+n.shortName()).
				Via(health.RenewNode),
				expected: n.State != active || !n.isManaged()})
		}

		for _, p := range found {
			p.store = s.ID
			out = append(out, p)
		}
	}
	return out
}

// isRetried reports whether a move was refused for a reason that may or may not end without an operator.
func (f Failure) isRetried() bool {
	return f.Outcome == "refused" && !slices.Contains(routineRefusals, f.Reason) && !slices.Contains(permanentRefusals, f.Reason)
}

func (n Facts) fileProblems(s Store) (out []problem) {
	f, blocked := n.blockerOf(s)
	if blocked { // the finding is the condition
		out = append(out, onlyBlocking("store-blocked", n.describe("the agent does not write store %s: %s", s.ID, f.Message).
			Fix(f.Remedy+"; check it with {} on the node", "csm-agent inspect")))
	}

	switch detail, rolledBack := s.rolledBack(); {
	case s.State == "failed" && blocked: // a renewal would not help
		out = append(out, problem{Condition: storeFailed.On(n.Name, "the agent cannot restore store %s: %s", s.ID, f.Message).Do(f.Remedy)})
	case s.State == "failed":
		out = append(out, problem{Condition: storeFailed.On(n.Name, "the agent could neither install nor restore store %s: %s",
			s.ID, s.Detail).
			Fix("run `csm-agent doctor` on the node, then {}", "csm node renew "+n.shortName()).Via(health.RenewNode)})
	case s.State == "contested":
		out = append(out, blocking(storeContested.On(n.Name, "another tool writes store %s: %s", s.ID, s.Detail).
			Fix("stop the other tool, then run {} on the node", "csm-agent release")))
	case rolledBack:
		out = append(out, problem{Condition: storeRolledBack.On(n.Name, "the last install of store %s was rolled back: %s", s.ID, detail).
			Fix("{} shows the cause and what follows", "csm why "+n.shortName()).Via(health.OpenNode)})
	}

	if s.Revoked {
		out = append(out, problem{Condition: leafRevoked.On(n.Name, "store %s still holds a certificate that was revoked", s.ID).
			Fix("{} replaces it", "csm node renew "+n.shortName()).Via(health.RenewNode)})
	}
	return out
}

// rolledBack reports whether and why the last install was rolled back. A store with another CA's leaf keeps the state foreign,
// so its last move decides.
func (s Store) rolledBack() (detail string, is bool) {
	if s.Failure.Outcome == "rolled-back" && s.State == "foreign" {
		return s.Failure.Detail, true
	}
	return s.Detail, s.State == "rolled-back"
}

func (n Facts) foreignConditions(s Store) []health.Condition {
	const foreign = "the files were not written by CSM"

	var c health.Condition
	switch cluster := n.clusterID(); {
	case !s.Foreign:
		return nil
	case !s.Readable:
		c = storeUnread.On(n.Name, "%s, and the agent cannot read a certificate from store %s", foreign, s.ID).
			Fix("correct the keystore or its password in cassandra.yaml; check it with {} on the node", "csm-agent inspect")
	case s.Issued:
		c = storeReplaced.On(n.Name, "%s: they have replaced its certificate in store %s, and are not renewed", foreign, s.ID).
			Do("follow docs/runbooks/store-contested.md: move both files away and restart csm-agent")
	case !n.Onboarded:
		c = notOnboarded.On(n.Name, "%s, and the agent leaves them alone until the cluster is onboarded", foreign).
			Fix("run {}", "csm cluster adopt "+cluster).Via(health.AdoptCluster)
	case s.Installed > 0 && !s.Rotating:
		c = notTakenOver.On(n.Name, "%s and is not renewed", trustsBoth).
			Fix("take it over with {}", "csm cluster adopt "+cluster).Via(health.AdoptCluster)
	default:
		return nil
	}
	return []health.Condition{c}
}

func (n Facts) moveConditions(s Store) (out []health.Condition) {
	const again = "correct the cause, then run {}"
	switch f := s.Failure; {
	case f.GaveUp:
		out = append(out, gaveUp.On(n.Name, "store %s failed %d times in a day, so it is not retried: %s", s.ID, f.Attempts, f.Detail).
			Fix(again, "csm node renew "+n.shortName()).Via(health.RenewNode))
	case f.Outcome == "refused" && slices.Contains(permanentRefusals, f.Reason) && len(s.MissingNames) == 0:
		out = append(out, moveRefused.On(n.Name, "its agent refused to change store %s: %s", s.ID, f.Detail).
			Fix(again, "csm node renew "+n.shortName()).Via(health.RenewNode))
	}

	if len(s.MissingNames) > 0 {
		out = append(out, namesRequired.On(n.Name,
			"the agent would refuse a new certificate for store %s, because the node's names lack %s",
			s.ID, strings.Join(s.MissingNames, ", ")).Fix("run {}", "csm cluster keep-names "+n.clusterID()).Via(health.KeepNames))
	}
	return out
}
