package rotation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

var midday = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

// An outcome is a result and what it must be, compared as printed.
type outcome struct{ got, want any }

func checkOutcomes(t *testing.T, outcomes map[string]outcome) {
	t.Helper()
	for name, o := range outcomes {
		if got, want := fmt.Sprint(o.got), fmt.Sprint(o.want); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

// goodExcept changes a good ring. change also gets its last member, and that member's store.
func goodExcept(p phases.Phase, change func(*View, *Member, *Store)) View {
	v := good(p)
	change(&v, &v.Members[2], &v.Members[2].Stores[0])
	return v
}

func TestSecuringRetiresATakeOverUnlessAClientMayNeedTheWayBack(t *testing.T) {
	action := func(isConfirmed bool, change func(*View)) Action {
		v := good(phases.Reissued)
		v.Kind, v.IsRetireConfirmed = Takeover, isConfirmed
		change(&v)
		return All().Decide(v).Action
	}

	checkOutcomes(t, map[string]outcome{
		"no securing":                  {action(false, func(*View) {}), Wait},
		"a securing":                   {action(true, func(*View) {}), Enter},
		"a client has not reconnected": {action(true, func(v *View) { v.Seen = awaits(v.Members[0].Node) }), Wait},
	})
}

func TestAGateIsSkippedOnlyWhereItProtectsNothing(t *testing.T) {
	n1, n3 := good(phases.Reissue).Members[0].Node, good(phases.Reissue).Members[2].Node
	closed := func(step Step, who string, change func(*View, *Member, *Store)) (codes []string) {
		for _, r := range All().Ask(step, goodExcept(phaseOf[step], change), who) {
			codes = append(codes, r.Code)
		}
		return codes
	}
	down := func(_ *View, m *Member, _ *Store) { m.Up = false }
	unproved := func(_ *View, _ *Member, s *Store) { s.Ports[0].Trusts = false }
	upgrading := func(version string) func(*View, *Member, *Store) {
		return func(v *View, m *Member, _ *Store) {
			v.Emergency, v.Relaxed, m.Version = true, []string{relaxVersions}, version
		}
	}

	checkOutcomes(t, map[string]outcome{
		"an expired root needs no proof of trust": {closed(StepLeaf, n1,
			func(v *View, m *Member, s *Store) { v.Expired = true; unproved(v, m, s) }), "[]"},
		"an expired root still needs a signer": {closed(StepLeaf, n1,
			func(v *View, _ *Member, _ *Store) { v.Expired, v.Signer = true, "locked" }), "[signer]"},
		"an expired root needs no canary": {closed(StepLeaf, n1,
			func(v *View, _ *Member, _ *Store) { v.Expired, v.Seen = true, awaits(n3) }), "[]"},
		"a late leaf needs no canary": {closed(StepLeaf, n1,
			func(v *View, _ *Member, _ *Store) { v.Phase, v.Seen = phases.Reissued, awaits(n3) }), "[]"},
		"a stopped node may claim":                {closed(StepLeaf, n3, down), "[]"},
		"it stops the claims of others":           {closed(StepLeaf, n1, down), "[up]"},
		"a running node must prove its own trust": {closed(StepLeaf, n3, unproved), "[trust-proved]"},
		"a stopped member without an agent counts": {closed(StepRetire, "", func(_ *View, m *Member, _ *Store) { m.Node, m.Up = "", false }),
			"[enrolled up]"},
		"it has no version to upgrade": {closed(StepLeaf, n1, func(_ *View, m *Member, _ *Store) { m.Node, m.Version = "", "" }),
			"[enrolled]"},
		"doubts do not call the ring empty": {closed(StepLeaf, n1,
			func(v *View, _ *Member, _ *Store) { v.Members, v.Doubts = nil, []ring.Doubt{{}} }),
			"[ring-known]"},
		"a waiver of streams excuses no unknown state": {closed(StepReissue, "", func(v *View, m *Member, _ *Store) {
			v.Waived, m.State = []string{relaxStreams}, "unknown"
		}), "[settled]"},
		"an emergency accepts two releases":  {closed(StepLeaf, n1, upgrading("4.1.3")), "[]"},
		"it accepts none that cannot reload": {closed(StepLeaf, n1, upgrading("3.11.4")), "[one-version]"},
		"a take-over needs a signer": {closed(StepLeaf, n1,
			func(v *View, _ *Member, _ *Store) { v.Kind, v.Signer = Takeover, "locked" }), "[signer]"},
		"its rollback needs none": {closed(StepBack, n1,
			func(v *View, _ *Member, _ *Store) { v.Kind, v.Signer = Takeover, "locked" }), "[]"},
		"a rekey needs no proof of trust": {closed(StepLeaf, n1,
			func(v *View, m *Member, s *Store) { v.Kind = Rekey; unproved(v, m, s) }), "[]"},
		"an old proof does not replace an anchor": {closed(StepLeaf, n1, func(_ *View, _ *Member, s *Store) { s.Lacks = true }),
			"[trust-proved]"},
		"our leaf may stay by choice": {closed(StepUnshrink, n1,
			func(_ *View, _ *Member, s *Store) { s.Stays, s.Leaf = true, phases.After }), "[]"},
		"an unproved leaf may not": {closed(StepUnshrink, n1,
			func(_ *View, _ *Member, s *Store) { s.Stays, s.Leaf = true, phases.Unknown }), "[leaf-back]"},
	})
}

func TestAPhaseDoesOnlyWhatIsSafeNow(t *testing.T) {
	n1 := good(phases.Reissue).Members[0].Node
	action := func(p phases.Phase, change func(*View, *Member, *Store)) Action {
		return All().Decide(goodExcept(p, change)).Action
	}
	distrusting := func(state string) Action {
		return action(phases.Reissue, func(v *View, _ *Member, s *Store) {
			v.Bundles, v.Rollout.State, s.Leaf = []Bundle{{Distrusts: true}}, state, phases.Before
		})
	}
	// The canary is n1, and n3 still has its old leaf.
	withCanary := func(change func(*View)) Action {
		return action(phases.Reissue, func(v *View, _ *Member, s *Store) {
			v.Canary, v.Seen, s.Leaf = n1, awaits(n1), phases.Before
			change(v)
		})
	}

	checkOutcomes(t, map[string]outcome{
		"old links are closed":        {action(phases.Reissued, func(_ *View, m *Member, _ *Store) { m.OldLinks = 2 }), Cycle},
		"not in a freeze":             {action(phases.Reissued, func(v *View, m *Member, _ *Store) { v.Frozen, m.OldLinks = "frozen", 2 }), Wait},
		"not if a restart was chosen": {action(phases.Reissued, func(v *View, m *Member, _ *Store) { v.ByRestart, m.OldLinks = true, 2 }), Wait},

		"an expired root skips the waves of trust": {action(phases.Distribute,
			func(v *View, _ *Member, _ *Store) { v.Expired, v.Rollout.State = true, "" }), Enter},
		"but not a freeze": {action(phases.Distribute,
			func(v *View, _ *Member, _ *Store) { v.Expired, v.Frozen = true, "frozen" }), Wait},
		"nor the waves of leaves": {action(phases.Reissue,
			func(v *View, _ *Member, _ *Store) { v.Expired, v.Rollout.State = true, "" }), Begin},

		"a bundle stops the first waves of leaves": {distrusting(""), Wait},
		"and further ones":                         {distrusting(rolloutDone), Wait},
		"it does not hide halted waves":            {distrusting("halted"), Halt},
		"it stops no wave of trust": {action(phases.Distribute, func(v *View, _ *Member, _ *Store) {
			v.Bundles, v.Rollout.State = []Bundle{{Distrusts: true}}, ""
		}), Begin},

		"an emergency sweeps after the retire": {action(phases.Retire, func(v *View, _ *Member, _ *Store) { v.SweepsLast = true }), Cycle},
		"not before it":                        {action(phases.Reissue, func(v *View, _ *Member, _ *Store) { v.SweepsLast = true }), Enter},
		"a member that is set aside needs no sweep": {action(phases.Retire, func(v *View, m *Member, _ *Store) {
			v.SweepsLast, m.Up, m.Aside = true, false, "broken"
			v.Members[0].closing.isDone, v.Members[1].closing.isDone = true, true
		}), Enter},

		"a late member gets more waves": {action(phases.Reissue, func(_ *View, _ *Member, s *Store) { s.Leaf = phases.Before }), Begin},
		"not while it is down": {action(phases.Reissue, func(_ *View, m *Member, s *Store) { m.Up, s.Leaf = false, phases.Before }),
			Wait},
		"not before its first start": {action(phases.Reissue,
			func(_ *View, m *Member, s *Store) { m.Waiting, s.Leaf = true, phases.Before }), Wait},
		"not without an agent": {action(phases.Reissue, func(_ *View, m *Member, s *Store) { m.Node, s.Leaf = "", phases.Before }),
			Wait},
		"not if its agent may not act": {action(phases.Reissue,
			func(_ *View, m *Member, s *Store) { m.Active, s.Leaf = false, phases.Before }), Wait},

		"the others wait for the clients of the canary": {withCanary(func(*View) {}), Wait},
		"a canary that lost its leaf moves again":       {withCanary(func(v *View) { v.Members[0].Stores[0].Leaf = phases.Before }), Begin},
		"a canary that is down is replaced":             {withCanary(func(v *View) { v.Members[0].Up = false }), Begin},
		"a missing canary is chosen":                    {withCanary(func(v *View) { v.Canary = "" }), Begin},
	})
}

func TestTheCanaryIsChosenOnce(t *testing.T) {
	v := good(phases.Reissue)
	n1, n2 := v.Members[0].Node, v.Members[1].Node
	chosen := func(previous string, seen []Seen, lacking ...string) string {
		v.Canary, v.Seen = previous, seen
		return chooseCanary(v, lacking)
	}

	checkOutcomes(t, map[string]outcome{
		"it has the most clients":     {chosen("", awaits(n2), n1, n2), n2},
		"the previous choice stays":   {chosen(n1, slices.Concat(awaits(n1, n2), awaits(n2)), n2, n1), n1},
		"unseen clients need one too": {chosen("", []Seen{{Client{Name: exceptUnseen}, []string{n1}}}, n1), n1},
	})
}

func TestAWaveTakesOnlyTheStoresThatItCanMove(t *testing.T) {
	moves := func(kind Kind, p phases.Phase, s Store) bool { return storeNeedsMove(View{Kind: kind, Phase: p}, s) }

	checkOutcomes(t, map[string]outcome{
		"it is moving":                       {moves(Root, phases.Reissue, Store{Moving: true}), false},
		"it finishes an earlier rotation":    {moves(Root, phases.Reissue, Store{Owed: agentv1.MoveKind_MOVE_KIND_TRUST}), false},
		"its previous leaf is kept":          {moves(Takeover, phases.Undoing, Store{Kept: true, Leaf: phases.After}), true},
		"that leaf is back":                  {moves(Takeover, phases.Undoing, Store{Kept: true, Leaf: phases.Before}), false},
		"that leaf is gone":                  {moves(Takeover, phases.Undoing, Store{Kept: true, Gone: &cause.Cause{}, Leaf: phases.After}), false},
		"it had no previous leaf":            {moves(Takeover, phases.Undoing, Store{Leaf: phases.After}), false},
		"our leaf stays":                     {moves(Takeover, phases.Undoing, Store{Kept: true, Stays: true, Leaf: phases.After}), false},
		"our leaf has stayed":                {moves(Takeover, phases.Withdrawing, Store{Behind: true, Leaf: phases.After}), true},
		"it would drop the root of its leaf": {moves(Root, phases.Withdrawing, Store{Behind: true, Leaf: phases.After}), false},
	})
}

func TestALeafPassesTheGatesOfTheCAThatItComesFrom(t *testing.T) {
	step := func(kind Kind, p phases.Phase, after string, s Store) Step {
		step, early := stepOf(row{kind: kind, phase: p, before: "old", after: after}, s, agentv1.MoveKind_MOVE_KIND_RENEW)
		if early != "" {
			return "refused"
		}
		return step
	}
	late := func(signer string) Store {
		return Store{Owed: agentv1.MoveKind_MOVE_KIND_RENEW, Signer: signer, Leaf: phases.Neither}
	}

	checkOutcomes(t, map[string]outcome{
		"a new peer CA": {step(Peer, phases.Reissue, "old",
			Store{Signer: "old", Files: phases.Before, Leaf: phases.Before}), StepLeaf},
		"a late member joins the old CA":          {step(Root, phases.Distribute, "new", late("old")), ""},
		"but not the new one":                     {step(Root, phases.Distribute, "new", late("new")), "refused"},
		"nor a withdrawn one":                     {step(Root, phases.Retire, "new", late("old")), "refused"},
		"a served leaf of the new CA is renewed":  {step(Root, phases.Undoing, "new", Store{Signer: "new", Leaf: phases.After}), ""},
		"one authority has no second CA to trust": {step(Algorithm, phases.Undoing, "old", Store{Signer: "old"}), StepBack},
		"a third CA is not the withdrawn one":     {step(Root, phases.Retire, "new", Store{Signer: "third"}), StepBack},
	})
}

func TestAClaimReadsOnlyTheNodesThatCouldRefuseIt(t *testing.T) {
	isRead := func(p phases.Phase, change func(*Store)) bool {
		m := good(p).Members[0]
		m.Stores[0].Files = m.Stores[0].Leaf
		change(&m.Stores[0])
		return All().isNotable(row{kind: Root, phase: p}, m)
	}
	otherFiles := func(s *Store) { s.Files = phases.Neither }
	marked := func(tls string, last time.Time, looks ...ring.Look) int {
		client := ring.Client{TLS: tls, Sights: []ring.ClientSight{{Node: "n1", Last: last}}}
		all := ring.SeenClients{Clients: []ring.Client{client, client}, Looks: looks} // a node with two clients gets one mark
		return len(row{created: midday}.clientMarks(all, nil, map[string]bool{"n1": true}))
	}

	checkOutcomes(t, map[string]outcome{
		"a healthy node":                    {isRead(phases.Retire, func(*Store) {}), false},
		"other files during the reissue":    {isRead(phases.Reissue, otherFiles), false},
		"other files after it":              {isRead(phases.Reissued, otherFiles), true},
		"other files in the retire":         {isRead(phases.Retire, otherFiles), true},
		"other files in the withdrawal":     {isRead(phases.Withdrawing, otherFiles), true},
		"a store that holds a withdrawn CA": {isRead(phases.Retire, func(s *Store) { s.Stale = true }), true},
		"a client with TLS":                 {marked("TLSv1.3", midday), 1},
		"a client in plaintext":             {marked("", midday), 0},
		"a client of last week":             {marked("TLSv1.3", midday.AddDate(0, 0, -7)), 0},
		"clients that cannot be seen":       {marked("", midday, ring.Look{Node: "n1", Unseen: "no login"}), 1},
	})
}

func TestARotationWaitsOnlyForBundlesThatItWouldBreak(t *testing.T) {
	old := bundle.Version{Number: 1, Role: "bundle_a", State: bundle.Active, Authority: "old", Anchors: []string{"01"},
		Certificate: "certificates/0a"}
	lasting := bundle.Bundle{Versions: []bundle.Version{old}}
	temporary, revoked := lasting, bundle.Bundle{Versions: []bundle.Version{{State: bundle.Ending}}}
	temporary.Until = midday

	breaks := func(kind Kind, after string, root byte) bool {
		_, breaks := row{kind: kind, phase: phases.Reissue, before: "old", after: after, sumsAfter: [][]byte{{root}}}.judgeBundle(lasting, old)
		return breaks
	}
	waits := func(exception string, isSpare bool) bool {
		return !Bundle{Client: Client{Name: old.Role}}.withExceptions(map[string]bool{exception: true}, isSpare).Named
	}
	isOfBundle := func(subject string, sum byte) bool {
		return certificatesOf([]bundle.Bundle{lasting})(lookup.Living{Subject: subject, SHA256: []byte{sum}})
	}
	advises := func(command string, p phases.Phase, b bundle.Bundle) bool {
		broken := row{kind: Root, phase: p, before: "old", after: "new", sumsAfter: [][]byte{{2}}}.breakingVersions(b, bundle.Uses{})
		return strings.Contains(bundleReasons(View{Phase: p}, broken)[0].Cause.Remedy(""), command)
	}

	checkOutcomes(t, map[string]outcome{
		"a rekey breaks none":                      {breaks(Rekey, "new", 1), false},
		"nor does a rotation within its authority": {breaks(Takeover, "old", 1), false},
		"unless the bundle lacks the root":         {breaks(Takeover, "old", 2), true},
		"it is named":                              {waits(old.Role, false), false},
		"all are named":                            {waits(exceptBundles, false), false},
		"it was never in use":                      {waits("", true), false},
		"another is named":                         {waits("bundle_b", false), true},
		"a revoked bundle is not live":             {countWorking([]bundle.Bundle{lasting, revoked}), 1},

		"its certificate is no second client": {isOfBundle("CN=x", 0x0a), true},
		"nor is one that it has replaced":     {isOfBundle("CN=bundle_a,O=x", 1), true},
		"another application is a client":     {isOfBundle("CN=shop", 1), false},

		"temporary access cannot be renewed":      {advises("bundle renew", phases.Reissue, temporary), false},
		"a renewal is enough":                     {advises("bundle revoke", phases.Reissue, lasting), false},
		"after the reissue only a retire goes on": {advises("rotation retire", phases.Reissued, lasting), true},
	})
}

func TestAMemberCountsAsRedialledOnlyByItsAnswerInThisPhase(t *testing.T) {
	const began = 5
	request := func(generation uint64, lasts time.Duration) *ring.LinkRequest {
		return &ring.LinkRequest{Generation: generation, Until: midday.Add(lasts)}
	}
	// traits lists what the gates and the stages learn from a member's report.
	traits := func(p phases.Phase, reports ...ring.NodeLinks) (traits []string) {
		links := map[string]ring.NodeLinks{}
		for _, l := range reports {
			links["n1"] = l
		}
		v := View{Phase: p, Members: []Member{{Node: "n1"}}}
		m := &v.Members[0]
		m.setOldLinks(links, midday)
		(&viewLoader{now: midday, r: row{generation: began}}).setStages(&v, links)

		for trait, has := range map[string]bool{"unknown": m.OldLinks < 0, "old": m.OldLinks > 0, "cycling": m.Cycling, "redialled": m.Redialled,
			"stuck": m.OldLinks > 0 && m.Links != "", "failed": m.closing.hasFailed, "isolated": m.closing.cannotDial} {
			if has {
				traits = append(traits, trait)
			}
		}
		slices.Sort(traits)
		return traits
	}
	answered := func(generation uint64, result string, old uint32) ring.NodeLinks {
		return ring.NodeLinks{Old: old, Request: request(generation, time.Hour), Cycled: generation, Result: result, Detail: result}
	}
	asked := func(lastResult string, old uint32) ring.NodeLinks {
		return ring.NodeLinks{Old: old, Request: request(began, time.Hour), Result: lastResult}
	}
	unseen := answered(began, "done", 0)
	unseen.Unseen = "no process"

	checkOutcomes(t, map[string]outcome{
		"no report":                       {traits(phases.Reissued), "[unknown]"},
		"links that cannot be seen":       {traits(phases.Reissued, unseen), "[unknown]"},
		"no request":                      {traits(phases.Reissued, ring.NodeLinks{Old: 2}), "[old]"},
		"an open request after a success": {traits(phases.Reissued, asked("done", 2)), "[cycling old]"},
		"an open request after a failure": {traits(phases.Reissued, asked("not-back", 2)), "[cycling old]"},
		"a success":                       {traits(phases.Reissued, answered(began, "done", 2)), "[old redialled]"},
		"a failure":                       {traits(phases.Reissued, answered(began, "busy", 2)), "[failed old stuck]"},
		"a peer that is not back":         {traits(phases.Reissued, answered(began, "not-back", 2)), "[failed isolated old stuck]"},
		"a failure that left nothing":     {traits(phases.Reissued, answered(began, "not-back", 0)), "[]"},
		"a success of an earlier phase":   {traits(phases.Reissued, answered(began-1, "done", 2)), "[old]"},
		"an open request of an earlier phase": {traits(phases.Reissued,
			ring.NodeLinks{Old: 2, Request: request(began-1, time.Hour), WaitsFor: "streams"}), "[cycling old stuck]"},
		"a sweep without old links":  {traits(phases.Retire, asked("", 0)), "[cycling]"},
		"a finished sweep":           {traits(phases.Retire, answered(began, "done", 0)), "[redialled]"},
		"a redial without old links": {traits(phases.Reissued, asked("", 0)), "[]"},
	})
}

func TestOnlyAnAgentThatCanTellItsPeersApartGetsOrders(t *testing.T) {
	getsOrders := func(hasReported bool, encryption, datacenter, rack string, otherPort uint32) bool {
		v := View{Members: []Member{{Node: "n1", Datacenter: datacenter, Rack: rack}, {Node: "n2"}, {}}}
		s := viewLoader{statuses: []storeupdate.NodeStatus{{Node: "n1", Internode: &agentv1.TLSSection{Mode: encryption}}}}
		s.setStages(&v, map[string]ring.NodeLinks{"n1": {FollowsOrders: hasReported, Port: 7000}, "n2": {Port: otherPort}})
		return v.Members[0].closing.followsOrders
	}

	checkOutcomes(t, map[string]outcome{
		"all links are encrypted":    {getsOrders(true, "all", "", "", 7000), true},
		"its location is known":      {getsOrders(true, "rack", "dc1", "r1", 7000), true},
		"its rack is unknown":        {getsOrders(true, "rack", "dc1", "", 7000), false},
		"its data centre is unknown": {getsOrders(true, "dc", "", "r1", 7000), false},
		"its agent has not reported": {getsOrders(false, "all", "dc1", "r1", 7000), false},
		"the ring has two ports":     {getsOrders(true, "all", "dc1", "r1", 7001), false},
	})
}

func TestARotationWaitsOnlyForRecentClientsThatHaveNotReconnected(t *testing.T) {
	lastWeek := midday.AddDate(0, 0, -7)
	client := func(sights ...ring.ClientSight) ring.Client {
		return ring.Client{TLS: "TLSv1.3", Last: sights[0].Last, Sights: sights}
	}
	atN1 := client(ring.ClientSight{Node: "n1", Last: midday})
	merge := func(exception string, clients ...ring.Client) []Seen {
		s := viewLoader{now: midday.AddDate(0, 0, 3), r: row{created: midday, before: "old", after: "tenants/t/authorities/new"},
			issuers: map[string]string{"leaf": "tenants/t/authorities/new/issuers/eu"}}
		seen, err := s.mergeSightings(clients, map[string]bool{exception: true})
		if err != nil {
			t.Fatal(err)
		}
		return seen
	}
	awaitedAt := func(exception string, clients ...ring.Client) (nodes [][]string) {
		for _, x := range (View{Seen: merge(exception, clients...)}).awaitedClients("") {
			nodes = append(nodes, x.Nodes)
		}
		return nodes
	}
	unseen := func(l ring.Look, servesCQL bool) bool {
		l.Node = "n1"
		return unseenClients([]ring.Look{l}, cqlNodes([]Member{{Node: "n1", Stores: []Store{{Ports: []Port{{CQL: servesCQL}}}}}})) != nil
	}

	checkOutcomes(t, map[string]outcome{
		"it was seen when the rotation began": {awaitedAt("", atN1), "[[n1]]"},
		"it is reported twice":                {awaitedAt("", atN1, atN1), "[[n1]]"},
		"it has left one node":                {awaitedAt("", client(atN1.Sights[0], ring.ClientSight{Node: "n2", Last: lastWeek})), "[[n1]]"},
		"it has left all":                     {awaitedAt("", client(ring.ClientSight{Node: "n1", Last: lastWeek})), "[]"},
		"it has reconnected": {awaitedAt("", client(ring.ClientSight{Node: "n1", Last: midday, FreshLeaf: []byte("leaf")})),
			"[]"},
		"it is named":   {awaitedAt(merge("", atN1)[0].Name, atN1), "[]"},
		"all are named": {awaitedAt(exceptSeen, atN1), "[]"},

		"a complete list hides none":           {unseen(ring.Look{}, true), false},
		"a missing list may":                   {unseen(ring.Look{Unseen: "no login"}, true), true},
		"a truncated list may":                 {unseen(ring.Look{Truncated: true}, true), true},
		"a list without times may":             {unseen(ring.Look{FreshUnseen: "no sockets"}, true), true},
		"a node without CQL over TLS has none": {unseen(ring.Look{Unseen: "no login"}, false), false},
	})
}

func TestATakeoverWhoseStoredWavesAskForAMarkerNamesItsWayOut(t *testing.T) {
	v := View{Kind: Takeover, Phase: phases.Distribute, Rollout: Rollout{Name: "rollouts/" + rollout.Renew + "-1"}}
	if got := endlessTakeoverReasons(v); len(got) != 1 || got[0].Obstacle != "marker-impossible" {
		t.Errorf("got %+v, want marker-impossible", got)
	}
}
