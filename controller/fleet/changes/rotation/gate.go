package rotation

import (
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/shared/cassandra/release"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Step is a change that could split the ring if it came too early.
type Step string

// The steps.
const (
	StepReissue  Step = "reissue"  // end the phase distribute and allow leaves of the new CA
	StepLeaf     Step = "leaf"     // one store claims a leaf of the new CA
	StepReissued Step = "reissued" // end the phase reissue
	StepRetire   Step = "retire"   // withdraw the anchors of the old CA
	StepShrink   Step = "shrink"   // one store removes the withdrawn anchors
	StepDone     Step = "done"     // end the rotation
	StepTurn     Step = "turn"     // start the rollback of a take-over that has issued a leaf
	StepBack     Step = "back"     // one store claims a leaf of the old CA again
	StepWithdraw Step = "withdraw" // withdraw the new anchors after the old leaves are back
	StepUnshrink Step = "unshrink" // one store removes the new anchors
	StepUndone   Step = "undone"   // end the rollback
)

// Gate is one safety condition. Each has a test that fails without it, and docs/guides/rotation.md explains it.
type Gate struct {
	Code  string
	steps []Step
	// check returns a reason for each obstacle. who is the full name of the claiming node, or empty at a phase transition.
	check func(v View, who string) []Reason
}

// Gates is an ordered list of gates.
type Gates []Gate

// Ask returns every reason against a step. With none, the step is safe as far as the state knows.
func (g Gates) Ask(s Step, v View, who string) []Reason {
	var out []Reason
	for _, x := range g {
		if !slices.Contains(x.steps, s) {
			continue
		}
		if v.Expired && waivedAfterExpiry(x.Code, s) {
			continue
		}

		for _, r := range x.check(v, who) {
			r.Code = x.Code
			out = append(out, r)
		}
	}
	return out
}

// Without leaves one gate out, so that a test can show what it prevents.
func (g Gates) Without(code string) Gates {
	return slices.DeleteFunc(slices.Clone(g), func(x Gate) bool { return x.Code == code })
}

func (g Gates) only(code string) Gates {
	return slices.DeleteFunc(slices.Clone(g), func(x Gate) bool { return x.Code != code })
}

var (
	forwardSteps    = []Step{StepReissue, StepLeaf, StepReissued, StepRetire, StepShrink, StepDone}
	allSteps        = append([]Step{StepBack, StepWithdraw, StepUnshrink, StepUndone}, forwardSteps...)
	transitionSteps = []Step{StepReissue, StepReissued, StepRetire, StepDone, StepWithdraw, StepUndone}
)

// All returns the gates in the order in which users see them.
func All() Gates {
	return Gates{
		{"frozen", transitionSteps, frozenGate},
		{"paused", []Step{StepReissue, StepLeaf, StepReissued, StepRetire, StepShrink, StepDone, StepWithdraw, StepUnshrink, StepUndone},
			pausedGate},
		{"ring-known", stepsExcept(allSteps, StepBack), ringKnownGate},
		{"enrolled", stepsExcept(allSteps, StepBack), eachMember(enrolledGate)},
		{"up", stepsExcept(allSteps, StepBack), eachMember(upGate)},
		{"started", transitionSteps, startedGate},
		{"settled", []Step{StepReissue, StepReissued, StepRetire, StepShrink, StepWithdraw}, eachMember(settledGate)},
		{"one-version", []Step{StepReissue, StepLeaf}, oneVersionGate},
		{"signer", []Step{StepReissue, StepLeaf, StepBack}, signerGate},
		{"installed", []Step{StepReissue, StepDone, StepUndone}, eachStore(installedGate)},
		{"trust-proved", []Step{StepReissue, StepLeaf}, eachStore(trustProved)},
		{"leaf-proved", []Step{StepReissued, StepRetire, StepShrink}, eachStore(leafProved)},
		{"kept", []Step{StepTurn, StepBack, StepWithdraw}, keptGate},
		{"trusted-before", []Step{StepTurn, StepBack}, trustedBeforeGate},
		{"leaf-back", []Step{StepWithdraw, StepUnshrink}, eachStore(leafBack)},
		{"still", []Step{StepReissued, StepRetire, StepWithdraw, StepDone, StepUndone}, eachStore(stillGate)},
		{"links", []Step{StepRetire}, eachMember(linksGate)},
		{"clients", []Step{StepRetire, StepWithdraw}, clientsGate},
		{"bundle-trust", []Step{StepLeaf}, bundleTrustGate},
		{"bundles", []Step{StepRetire, StepWithdraw}, bundlesGate},
		{"canary", []Step{StepLeaf}, canaryGate},
		{"seen", []Step{StepRetire}, seenGate},
	}
}

func stepsExcept(all []Step, one Step) []Step {
	return slices.DeleteFunc(slices.Clone(all), func(s Step) bool { return s == one })
}

// eachMember returns a gate that checks each member for which isGated is true. It skips a claiming node that is down,
// because that node gets its trust and its leaf together before Cassandra starts.
func eachMember(ask func(v View, m Member) *Reason) func(View, string) []Reason {
	return func(v View, who string) (out []Reason) {
		for _, m := range v.Members {
			if !m.isGated() {
				continue
			}
			if isClaiming := who != "" && m.Node == who; isClaiming && !m.Up {
				continue
			}

			if r := ask(v, m); r != nil {
				out = append(out, *r)
			}
		}
		return out
	}
}

// eachStore returns a gate that checks each store of each member for which isGated is true. A member with no known store
// closes the gate, unless it needs none.
func eachStore(ask func(v View, s Store) *cause.Cause) func(View, string) []Reason {
	return eachMember(func(v View, m Member) *Reason {
		if len(m.Stores) == 0 && !m.Plaintext {
			return m.reason(m.whyNoStores())
		}
		for _, s := range m.Stores {
			if why := ask(v, s); why != nil {
				why.Store = s.Name
				return m.reason(*why)
			}
		}
		return nil
	})
}

func frozenGate(v View, _ string) []Reason {
	if v.Frozen == "" {
		return nil
	}
	return []Reason{{Cause: cause.Cause{Code: cause.Frozen, Detail: v.Frozen, Advice: v.FreezeRemedy}}}
}

func pausedGate(v View, _ string) []Reason {
	if !v.Paused {
		return nil
	}
	return []Reason{{Cause: cause.Cause{Code: cause.RotationPaused}}}
}

// ringKnownGate blocks while too few nodes report the ring, or their reports differ. The other gates check only the members that are
// known, so they would miss a member that lacks the new CA.
func ringKnownGate(v View, _ string) (out []Reason) {
	for _, d := range v.Doubts {
		d.Cause.Case = cause.RotationNeeds
		out = append(out, Reason{Cause: d.Cause})
	}
	if len(v.Doubts) == 0 && len(v.Members) == 0 {
		out = append(out, Reason{Cause: cause.Cause{Code: cause.NoMembers}})
	}
	return out
}

// enrolledGate blocks on a member without an agent that may act. Nothing would update its stores, so it would refuse each peer that
// has a leaf of the new CA.
func enrolledGate(_ View, m Member) *Reason {
	switch {
	case m.Node == "":
		return m.reason(cause.Cause{Code: cause.NoAgent})
	case !m.Active:
		return m.reason(m.whyPassive())
	}
	return nil
}

// upGate blocks on a member that is down, because it could start with the old truststore and refuse its peers. It does not guard
// StepBack: a member that the rotation has cut off would block the rollback that repairs it.
func upGate(_ View, m Member) *Reason {
	if m.Up {
		return nil
	}
	return m.reason(m.whyNotUp())
}

// settledGate blocks while a member joins, leaves or moves, because the set of peers that must trust each other is changing.
func settledGate(v View, m Member) *Reason {
	if m.State == "normal" {
		return nil
	}
	if m.isChangingRanges() && v.waives(relaxStreams) { // the gates of trust still check it
		return nil
	}
	return m.reason(m.whyUnsettled())
}

// startedGate waits for managed nodes whose Cassandra has never started. Such a node could start two phases later with
// outdated files.
func startedGate(v View, _ string) (out []Reason) {
	for _, m := range v.Members {
		if m.Waiting && m.Aside == "" {
			out = append(out, *m.reason(cause.Cause{Code: cause.NeverStarted}))
		}
	}
	return out
}

// oneVersionGate refuses a ring whose Cassandra versions reload their stores at different moments (CASSANDRA-18681).
func oneVersionGate(v View, _ string) []Reason {
	versions := map[string]string{}
	for _, m := range v.Members {
		if m.isGated() && m.Node != "" {
			versions[m.Name] = m.Version
		}
	}
	if !v.relaxes(relaxVersions) {
		return reloadReasons(versions)
	}

	for _, name := range slices.Sorted(maps.Keys(versions)) { // each member must still be able to reload
		if reasons := reloadReasons(map[string]string{name: versions[name]}); len(reasons) > 0 {
			return reasons
		}
	}
	return nil
}

func reloadReasons(versions map[string]string) []Reason {
	if err := release.OneReload(versions); err != nil {
		f := fault.From(err)
		return []Reason{{Cause: cause.Cause{Code: cause.VersionsDiffer, Detail: f.Message, Advice: f.Remedy}}}
	}
	return nil
}

// signerGate blocks unless the CA can sign for another day. An issuer that expires halfway would leave the rotation unable to
// finish.
func signerGate(v View, _ string) []Reason {
	if v.Signer == "" {
		return nil
	}
	if v.Kind == Takeover && v.Phase.Undo() { // the rollback of a take-over signs nothing
		return nil
	}
	return []Reason{{Cause: cause.Cause{Code: cause.CannotSign, Detail: v.Signer}}}
}

// installedGate blocks while a store lacks what it was told to install. Its node and the nodes that have moved on could refuse each
// other.
func installedGate(_ View, s Store) *cause.Cause {
	if s.Behind {
		return &cause.Cause{Code: cause.StoreBehind}
	}
	return nil
}

// trustProved requires that each port has accepted a certificate of the new CA with the current files. A written truststore is not
// enough, because a reload can fail silently. That node would then refuse each peer that has a new leaf.
func trustProved(v View, s Store) *cause.Cause {
	if v.Kind == Rekey { // the root is the same, so the new issuer is already trusted
		return nil
	}
	if s.Lacks {
		return &cause.Cause{Code: cause.LacksNewCA}
	}
	for _, p := range s.Ports {
		if !p.Trusts && p.Exempt == "" {
			return p.whyUnproved()
		}
	}
	return nil
}

// leafProved requires that each store was seen to serve a leaf of the new CA. Once the old anchors are withdrawn, peers refuse a
// node that still serves its old leaf, for example after a reload that failed silently.
func leafProved(_ View, s Store) *cause.Cause {
	switch s.Leaf {
	case phases.After:
		return nil
	case phases.Unknown:
		return &cause.Cause{Code: cause.LeafUnverified}
	}
	return &cause.Cause{Code: cause.LeafNotNew}
}

// leafBack is leafProved for a rollback. Once the new anchors are withdrawn, peers refuse a node that still serves a new leaf. The
// rollback of a take-over keeps our anchors, so a node with an exception may keep our leaf.
func leafBack(_ View, s Store) *cause.Cause {
	if s.Stays && s.Leaf == phases.After {
		return nil
	}
	switch s.Leaf {
	case phases.Before:
		return nil
	case phases.Unknown:
		return &cause.Cause{Code: cause.LeafUnverified}
	}
	return &cause.Cause{Code: cause.LeafNotRestored}
}

// stillGate blocks while a store is changing. That move may still be rolled back, so it is unknown which files the node will have.
func stillGate(_ View, s Store) *cause.Cause {
	if s.Moving {
		return &cause.Cause{Code: cause.StoreChanging}
	}
	return nil
}

// linksGate requires that each member has dialled under the new CA, because an old connection would hide missing trust.
// test/model/links.pml argues the rule.
func linksGate(v View, m Member) *Reason {
	switch {
	case v.LinksAccepted:
		return nil
	case m.OldLinks < 0:
		return m.linksReason(v)
	case m.Redialled:
		return nil
	case m.OldLinks > 0:
		return m.linksReason(v)
	}
	return nil
}

func detailSuffix(text string) string {
	if text == "" {
		return ""
	}
	return ": " + text
}

// clientsGate blocks the withdrawal of a CA while an application has only a certificate of that CA, and no exception. The nodes
// would refuse its next connection.
func clientsGate(v View, _ string) (out []Reason) {
	for _, c := range v.Clients {
		if !c.Named {
			out = append(out, c.reason(cause.LosesAccess, v.Phase))
		}
	}
	return out
}
