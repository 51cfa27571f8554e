package mutants

const (
	gateFile    = "controller/fleet/changes/rotation/gate.go"
	viewFile    = "controller/fleet/changes/rotation/view.go"
	seenFile    = "controller/fleet/changes/rotation/seen.go"
	commandFile = "controller/fleet/changes/rotation/commands.go"
	advanceFile = "controller/fleet/changes/rotation/advance.go"
	rowFile     = "controller/fleet/changes/rotation/row.go"
	planFile    = "controller/fleet/changes/rotation/plan.go"
	asideFile   = "controller/fleet/changes/rotation/aside.go"
	askedFile   = "controller/fleet/changes/rotation/guard.go"
	turnFile    = "controller/fleet/changes/rotation/back.go"
	decideFile  = "controller/fleet/changes/rotation/decide.go"
	typesFile   = "controller/fleet/changes/rotation/rotation.go"
	waveFile    = "controller/fleet/changes/rollout/decide.go"
	startFile   = "controller/fleet/changes/rollout/start.go"
	stepFile    = "controller/fleet/changes/rollout/step.go"
	verbsFile   = "controller/fleet/changes/rollout/verbs.go"
	factsFile   = "controller/fleet/changes/rollout/facts.go"
	claimFile   = "controller/fleet/certificates/storeupdate/claims.go"
	backFile    = "agent/install/reprove.go"
	guardFile   = "controller/fleet/certificates/storeupdate/guard.go"
	outsideFile = "controller/fleet/changes/rotation/outside.go"
	askFile     = "agent/survey/question.go"
	levelFile   = "shared/cassandra/topology/spread.go"
	probeFile   = "agent/survey/ring.go"

	sysGates     = "controller/fleet/changes/systemca/gate.go"
	sysDecide    = "controller/fleet/changes/systemca/decide.go"
	sysApply     = "controller/fleet/changes/systemca/apply.go"
	sysCommands  = "controller/fleet/changes/systemca/commands.go"
	sysResult    = "controller/fleet/changes/systemca/result.go"
	sysSightings = "controller/fleet/changes/systemca/sightings.go"
	sysView      = "controller/fleet/changes/systemca/view.go"
	sysWish      = "controller/fleet/changes/systemca/service.go"
	phasesFile   = "controller/fleet/changes/rotation/phases/phases.go"
)

var rotationEdits = []edit{
	{askFile, `s.Here = ring.Fewest(n, ms.here)`, `s.Here = n`},
	{askFile, `if q.replication.class == topology.NetworkTopology && q.replication.factors[m.dc] == 0 {`, `if false {`},
	{askFile, `if q.ring != nil && levels[0] == cql.LocalQuorum {`, `if false {`},
	{levelFile, `if isMemberHere && (Factor{Replicas: s.WantedHere}).HasQuorum(s.Here) {`, `if isMemberHere {`},
	{levelFile, `if isMemberHere && (Factor{Replicas: s.WantedHere}).HasQuorum(s.Here) {`, `if false {`},
	{levelFile, `if (Factor{Replicas: s.Wanted}).HasQuorum(s.All) {`, `if s.Wanted > 0 {`},
	{levelFile, `if (Factor{Replicas: s.Wanted}).HasQuorum(s.All) {`, `if false {`},
	{probeFile, `if misasked(err) {`, `if false {`},
	{probeFile, `e.Code >= 0x2000`, `e.Code >= 0x1000`},

	{gateFile, `for _, d := range v.Doubts {`, `for _, d := range v.Doubts[:0] {`},
	{gateFile, `if m.State == "normal" {`, `if true {`},
	{gateFile, `if err := release.OneReload(versions); err != nil {`, `if err := release.OneReload(versions); false && err != nil {`},
	{gateFile, `if v.Kind == Rekey {`, `if true {`},
	{gateFile, `case phases.After:`, `case phases.After, phases.Before, phases.Neither:`},
	{gateFile, `case phases.Before:`, `case phases.Before, phases.After, phases.Neither:`},
	{decideFile, `return sweepOrEnter(v, next)`, `return Decision{Action: Enter, Next: next}`},
	{gateFile, `if !m.isGated() {`, `if m.Aside != "" {`},
	{gateFile, `{"up", stepsExcept(allSteps, StepBack),`, `{"up", []Step{StepLeaf},`},
	{gateFile, `{"enrolled", stepsExcept(allSteps, StepBack),`, `{"enrolled", []Step{},`},
	{gateFile, `{"trust-proved", []Step{StepReissue, StepLeaf},`, `{"trust-proved", []Step{StepReissue},`},
	{gateFile, `{"still", []Step{StepReissued, StepRetire, StepWithdraw, StepDone, StepUndone},`, `{"still", []Step{},`},
	{gateFile, `{"links", []Step{StepRetire},`, `{"links", []Step{},`},
	{gateFile, `{"clients", []Step{StepRetire, StepWithdraw},`, `{"clients", []Step{StepRetire},`},
	{gateFile, `{"clients", []Step{StepRetire, StepWithdraw},`, `{"clients", []Step{StepWithdraw},`},

	{gateFile, `{"canary", []Step{StepLeaf},`, `{"canary", []Step{},`},
	{gateFile, `{"seen", []Step{StepRetire},`, `{"seen", []Step{},`},
	{gateFile, `{"started", transitionSteps,`, `{"started", []Step{},`},
	{viewFile, `	if more {`, `	if false && more {`},
	{viewFile, "if s.r.phase.Undo() {\n\t\toutgoing, stays", "if false {\n\t\toutgoing, stays"},
	{outsideFile, `if n.Incarnation == 0 ||`, `if true || n.Incarnation == 0 ||`},
	{outsideFile, `n.Agent == fleetdb.Revoked ||`, `false && n.Agent == fleetdb.Revoked ||`},
	{outsideFile, `case i >= 0:`, `case false:`},
	{outsideFile, `n.Running && n.Connected, "normal"`, `true, "normal"`},
	{seenFile, `if side == phases.After {`, `if side != phases.Unknown {`},
	{seenFile, `case back[who]:`, `case back[who], true:`},
	{seenFile, `if len(x.Nodes) == 0 {`, `if true {`},

	{commandFile, `if err == nil && len(p.Blockers) > 0 {`, `if false {`},
	{commandFile, `if !bytes.Equal(p.computeHash(), c.PlanHash) {`, `if false && !bytes.Equal(p.computeHash(), c.PlanHash) {`},
	{commandFile, `case d.r.phase != phases.Reissued:`, `case false:`},
	{commandFile, `p.Hash != hex.EncodeToString(c.PlanHash) {`, `false && p.Hash != hex.EncodeToString(c.PlanHash) {`},
	{commandFile, `m.gates.Ask(StepRetire, named, ""); len(reasons) > 0 {`, `m.gates.Ask(StepRetire, named, ""); false && len(reasons) > 0 {`},
	{commandFile, `case r.phase == phases.Retire:`, `case false:`},
	{commandFile, `case r.phase.Undo():`, `case false:`},
	{commandFile, `d.gates.rollbackReasons(named); len(reasons) > 0 {`, `d.gates.rollbackReasons(named); false && len(reasons) > 0 {`},
	{turnFile, `if who != "" && m.Node != who || s.Gone == nil || s.Stays || s.Leaf == phases.Before {`, `if true {`},
	{turnFile, `case s.LacksBefore:`, `case false:`},
	{turnFile, `case s.Leaf == phases.Unknown && !s.Moving && m.Up && m.Node != who:`, `case false:`},
	{commandFile, `d.enterPhase(phases.Undoing, d.in.Sentence(`, `d.enterPhase(phases.Withdrawing, d.in.Sentence(`},
	{commandFile, `case reason == "":`, `case false:`},
	{commandFile, `case c.Reason == "":`, `case false:`},
	{rowFile, `return r.sumsAfter`, `return r.sumsBefore`},
	{rowFile, `return r.sumsBefore`, `return r.sumsAfter`},
	{rowFile, `phase == phases.Withdrawing && len(r.sumsBefore) > 0`, `phase == phases.Withdrawing`},
	{planFile, `if draft.kind != Rekey && draft.kind != Takeover {`, `if draft.kind != Rekey {`},
	{planFile, `if draft.kind != Rekey && draft.kind != Takeover {`, `if draft.kind != Takeover {`},
	{advanceFile, `w.Kind, w.Authority, w.Undo = rollout.Leaf, r.before, true`, `w.Kind, w.Authority, w.Undo = rollout.Leaf, r.before, false`},
	{advanceFile, `ClusterAuthority: d.r.after`, `ClusterAuthority: d.r.before`},

	{commandFile, `if len(c.Exceptions) > 0 && c.Verb == "pause" {`, `if false {`},
	{advanceFile, `nodes, d.r.canary = []string{first}, first`, `d.r.canary = first`},

	{asideFile, `case x.Up && !x.isRevoked:`, `case false:`},
	{asideFile, `case x.Incarnation != c.Incarnation:`, `case false:`},
	{asideFile, `case c.Reason == "":`, `case false:`},
	{asideFile, `return m.Aside != "" && m.Up }`, `return false }`},
	{asideFile, `w.Move == s.Move && (w.Authority`, `true || (w.Authority`},
	{asideFile, `(w.Authority == "" || w.Authority == s.Signer)`, `true`},
	{asideFile, `if !held {`, `if _ = held; true {`},
	{asideFile, `case leaves && s.Lacks && (m.Up && !r.phase.Ended() || alone):`, `case false:`},
	{asideFile, `s.Lacks && (m.Up && !r.phase.Ended() || alone):`, `s.Lacks && m.Up && !r.phase.Ended():`},
	{asideFile, `s.Lacks && (m.Up && !r.phase.Ended() || alone):`, `s.Lacks && alone:`},
	{asideFile, `case leaves && (r.phase == phases.Reissued || r.phase == phases.Retire) && m.Up && s.Leaf == phases.Before:`, `case false:`},
	{asideFile, `case (r.phase == phases.Retire || r.phase == phases.Withdrawing) && m.Up && s.Stale && !s.Behind:`, `case false:`},
	{asideFile, `case leaves && old(phases.After):`, `case false:`},
	{asideFile, `m.isExcluded() || m.Aside != "" && r.phase.Ended()`, `m.isExcluded()`},
	{asideFile, `(r.phase == phases.Retire || r.phase == phases.Done) && r.kind != Takeover`, `r.phase == phases.Retire && r.kind != Takeover`},
	{asideFile, `r.phase.Undo() && r.kind != Takeover && old(phases.Before):`, `false:`},
	{asideFile, `(r.phase == phases.Retire || r.phase == phases.Withdrawing) && s.Behind || s.Stale:`, `(r.phase == phases.Retire || r.phase == phases.Withdrawing) && s.Behind:`},
	{asideFile, `here = here && !s.Moving`, `here = true || here && !s.Moving`},
	{askedFile, `case s.Leaf == phases.After && !r.phase.Undo():`, `case s.Leaf == phases.After && r.phase != phases.Undoing:`},
	{viewFile, `x.Stale = !done`, `x.Stale = true || done`},

	{typesFile, `return !m.Waiting && (m.Aside == "" || m.Up)`, `return !m.Waiting && m.Aside == ""`},
	{typesFile, `return !m.Waiting && (m.Aside == "" || m.Up)`, `return !m.Waiting`},
	{typesFile, `return !m.Waiting && (m.Aside == "" || m.Up)`, `return m.Aside == "" || m.Up`},

	{decideFile, "case rolloutDone:\n\t\tif len(reasons) == 0 {", "case rolloutDone:\n\t\tif true {"},
	{decideFile, `return StepWithdraw, phases.Withdrawing`, `return StepUndone, phases.Withdrawing`},
	{decideFile, `return StepReissue, phases.Reissue`, `return StepUndone, phases.Reissue`},

	{askedFile, `return "", "a CA is removed only when no node needs it"`, `return "", ""`},
	{askedFile, `return "", "a node gets a certificate of the new CA only when every node trusts that CA"`, `return "", ""`},
	{askedFile, `return "", "the old CA is retired, so no node may serve its certificates"`, `return "", ""`},
	{askedFile, `return "", "only a rollback returns to a certificate of the old CA"`, `return "", ""`},
	{askedFile, `return StepShrink, ""`, `return "", ""`},

	{waveFile, `slots := f.currentWidth() - f.inFlight()`, `slots := f.currentWidth()`},
	{waveFile, `return f.Unknown }`, `return nil }`},
	{waveFile, `return f.Unsettled }`, `return nil }`},
	{waveFile, `return f.Outside }`, `return nil }`},

	{stepFile, `case contains(r.spec.Aside, x.node) && !hasOpenClaim(x, n):`, `case false:`},
	{stepFile, `case r.state == Aborting && x.state == storeOpen && awaitsClaim(x, n):`, `case false:`},
	{stepFile, `case r.back && x.state == storePending && requestIsOpen(n, x) && awaitsClaim(x, n):`, `case false:`},
	{verbsFile, `requestIsOpen(byName.of(x.node), x) && !back:`, `requestIsOpen(byName.of(x.node), x) && false:`},
	{stepFile, `Aborted, r.note, failedStores(from.stores)`, `Aborted, r.note, nil`},
	{factsFile, `case !m.Up && slices.Contains(f.Spec.Aside, m.HostID):`, `case false:`},
	{factsFile, `case !m.Up && slices.Contains(f.Spec.Aside, m.HostID):`, `case slices.Contains(f.Spec.Aside, m.HostID):`},
	{factsFile, `case unproved && !slices.Contains(f.Spec.Aside, n.Node):`, `case unproved:`},
	{startFile, `case s.Owner != "":`, `case false:`},
	{startFile, `case s.Kind != Renew:`, `case false:`},
	{startFile, `if p.Hash != hex.EncodeToString(c.PlanHash) {`, `if false && p.Hash != hex.EncodeToString(c.PlanHash) {`},
	{verbsFile, `if !contains(from, r.state) {`, `if false && !contains(from, r.state) {`},
	{verbsFile, `if r.spec.Owner != "" && (c.Verb == AbortIt || c.Verb == Rollback) {`, `if false {`},
	{startFile, `} else if r != nil {`, `} else if false {`},

	{claimFile, `if n.Name != r.GetNode() {`, `if false {`},
	{claimFile, `case r.Generation < s.Generation:`, `case false:`},
	{claimFile, `case r.Generation > s.Generation:`, `case false:`},
	{claimFile, `case !bytes.Equal(r.KeystoreSha256, s.Keystore) ||`, `case false && !bytes.Equal(r.KeystoreSha256, s.Keystore) || false &&`},
	{claimFile, `case s.State == agentv1.InstallState_INSTALL_STATE_CONTESTED:`, `case false:`},
	{"controller/fleet/certificates/storeupdate/attempts.go", `if err != nil || failed < MaxFailures {`, `if true {`},
	{claimFile, `if counter >= n.Agent.Counter {`, `if false {`},
	{claimFile, `if alone && !owned {`, `if false && alone && !owned {`},
	{claimFile, `case n.Agent.Mode != agentv1.Mode_MODE_MANAGE:`, `case false:`},
	{claimFile, `case n.Agent.Hold != "":`, `case false:`},
	{claimFile, `if err != nil || z == nil {`, `if err != nil || true {`},
	{claimFile, `if trust.ChangesOnlyTrust(r.Kind) || r.Kind == agentv1.MoveKind_MOVE_KIND_GIVE_BACK {`, `if false {`},

	{guardFile, `case m.Node != c.Node || m.Store != c.Store:`, `case false:`},
	{guardFile, `case c.Incarnation != n.Incarnation || m.Incarnation != n.Incarnation:`, `case false:`},
	{guardFile, `case m.State != fleetdb.MoveOpen || m.Expires <= a.Now.UnixMilli():`, `case false:`},
	{guardFile, `if err := checkAuthority(a, m, c.Issuer); err != nil {`, `if err := checkAuthority(a, m, c.Issuer); false && err != nil {`},
	{guardFile, `if !ok {`, `if false && !ok {`},

	{backFile, `if !alike(t.new, previous) {`, `if false && !alike(t.new, previous) {`},
	{backFile, `return root != "" && root == b.root() && slices.Equal(ids(a), ids(b))`, `return root != "" && root == b.root() && (true || slices.Equal(ids(a), ids(b)))`},
	{backFile, `return root != "" && root == b.root() && slices.Equal(ids(a), ids(b))`, `return (true || root != "" && root == b.root()) && slices.Equal(ids(a), ids(b))`},

	{sysGates, `if v.Frozen == "" {`, `if true {`},
	{sysGates, `if !v.Paused {`, `if true {`},
	{sysGates, `if v.Signer == "" {`, `if true {`},
	{sysGates, `if v.Now.Sub(x.Seen) <= reachableFor {`, `if true {`},
	{sysGates, `if v.Now.Sub(x.Seen) <= reachableFor {`, `if v.Now.Sub(x.Seen) <= 20*time.Hour {`},
	{sysGates, `if x.TrustsBefore && x.TrustsAfter {`, `if x.TrustsAfter {`},
	{sysGates, `if x.TrustsBefore && x.TrustsAfter {`, `if x.TrustsBefore {`},
	{sysGates, `case trusts, s == StepReissue && !x.Connected && !v.KeyLost:`, `case trusts, true:`},
	{sysGates, `case trusts, s == StepReissue && !x.Connected && !v.KeyLost:`, `case trusts, !x.Connected:`},
	{sysGates, `case trusts, s == StepReissue && !x.Connected && !v.KeyLost:`, `case trusts, s == StepReissue:`},
	{sysGates, `		trusts = x.TrustsBefore
`, `		trusts = x.TrustsAfter
`},
	{sysGates, `if x.Leaf == want {`, `if x.Leaf == want || true {`},
	{sysGates, `if x.Leaf == want {`, `if x.Leaf == want || x.Leaf == "unknown" {`},
	{sysGates, `if x.Leaf == want {`, `if x.Leaf == want || x.Leaf == "neither" {`},
	{sysGates, `if !x.Stray || x.Leaf != wantedRoot(v.Phase) {`, `if true {`},
	{sysGates, `for _, k := range []Kind{Controller, Agent} {`, `for _, k := range []Kind{Controller} {`},
	{sysGates, `for _, k := range []Kind{Controller, Agent} {`, `for _, k := range []Kind{Agent} {`},
	{sysGates, `if x.Kind != k || x.Named != "" && k != Controller {`, `if x.Kind != k || x.Named != "" {`},
	{sysGates, `if x.Kind != k || x.Named != "" && k != Controller {`, `if x.Kind != k {`},
	{sysGates, `if !holds || x.Named != "" && x.Kind != Controller {`, `if !holds || true {`},
	{sysGates, `if !holds || x.Named != "" && x.Kind != Controller {`, `if !holds || x.Named != "" {`},
	{sysGates, `			holds = x.TrustsAfter
`, `			holds = false
`},
	{sysGates, `{"signer", []Step{StepReissue},`, `{"signer", []Step{},`},
	{sysGates, `{"controller-seen", allSteps,`, `{"controller-seen", []Step{StepReissue},`},
	{sysGates, `{"controller-trusts", []Step{StepReissue, StepTurn, StepReissued, StepRetire, StepWithdraw},`, `{"controller-trusts", []Step{StepReissue},`},
	{sysGates, `{"agent-trusts", []Step{StepReissue, StepRetire, StepWithdraw},`, `{"agent-trusts", []Step{StepReissue, StepWithdraw},`},
	{sysGates, `{"agent-trusts", []Step{StepReissue, StepRetire, StepWithdraw},`, `{"agent-trusts", []Step{StepReissue, StepRetire},`},
	{sysGates, `{"controller-leaf", []Step{StepReissued, StepRetire, StepWithdraw},`, `{"controller-leaf", []Step{StepReissued, StepWithdraw},`},
	{sysGates, `{"agent-leaf", []Step{StepReissued, StepRetire, StepWithdraw},`, `{"agent-leaf", []Step{StepReissued, StepWithdraw},`},
	{sysGates, `{"agent-leaf", []Step{StepReissued, StepRetire, StepWithdraw},`, `{"agent-leaf", []Step{StepReissued, StepRetire},`},
	{sysGates, `{"issued", []Step{StepWithdraw},`, `{"issued", []Step{},`},
	{sysGates, `{"administrator", []Step{StepRetire, StepWithdraw},`, `{"administrator", []Step{StepWithdraw},`},
	{sysGates, `{"administrator", []Step{StepRetire, StepWithdraw},`, `{"administrator", []Step{StepRetire},`},
	{sysGates, `{"used", []Step{StepRetire},`, `{"used", []Step{},`},
	{sysGates, `if x.Leaf != wantedRoot(v.Phase) || !x.Seen.IsZero() {`, `if true {`},
	{sysView, `a.Certificate == hex.EncodeToString(k.leaf) || a`, `true || a`},
	{sysGates, `{"forgotten", []Step{StepDone, StepUndone},`, `{"forgotten", []Step{StepDone},`},
	{sysGates, `{"forgotten", []Step{StepDone, StepUndone},`, `{"forgotten", []Step{StepUndone},`},

	{sysDecide, `case v.Phase == phases.Reissued:`, `case false:`},
	{sysDecide, `case renewsIdentities(v.Phase):`, `case false:`},
	{sysDecide, `if reasons := g.Ask(step, v); len(reasons) > 0 {`, `if reasons := g.Ask(step, v); false && len(reasons) > 0 {`},
	{sysDecide, `if reasons := g.Ask(StepTurn, v); len(reasons) > 0 {`, `if reasons := g.Ask(StepTurn, v); false && len(reasons) > 0 {`},
	{sysDecide, `if x.Kind == Controller && (x.Leaf != wantedRoot(v.Phase) || x.Stray) {`, `if false {`},
	{sysDecide, `if x.Kind == Controller && (x.Leaf != wantedRoot(v.Phase) || x.Stray) {`, `if x.Kind == Controller && x.Leaf != wantedRoot(v.Phase) {`},
	{sysDecide, `	if next == v.Turn {`, `	if false {`},
	{sysDecide, `return StepWithdraw, phases.Withdrawing`, `return StepUndone, phases.Withdrawing`},
	{sysDecide, `return StepReissue, phases.Reissue`, `return StepUndone, phases.Reissue`},

	{sysCommands, `if len(p.Blockers) > 0 {`, `if false {`},
	{sysCommands, `if p.Hash != hex.EncodeToString(c.PlanHash) {`, `if false && p.Hash != hex.EncodeToString(c.PlanHash) {`},
	{sysApply, `if err := checkNewRoot(a, s); err != nil {`, `if err := checkNewRoot(a, s); false && err != nil {`},
	{sysApply, "if _, err := a.Exec(`DELETE FROM identity_sightings`); err != nil {", `if err := error(nil); err != nil {`},
	{sysResult, `{Active: r.after, Other: r.before}`, `{Active: r.after, Other: r.before, RetiresOther: true}`},
	{sysResult, `{Active: r.before, Other: r.after, RetiresOther: true}`, `{Active: r.before, Other: r.after}`},
	{sysCommands, `if len(c.Exceptions) > 0 && c.Verb != "resume" {`, `if false {`},
	{sysCommands, `case r.phase == phases.Retire:`, `case false:`},
	{sysCommands, `case r.phase.Undo():`, `case false:`},
	{sysCommands, `case reason == "":`, `case false:`},
	{sysCommands, `case r.phase != phases.Reissued:`, `case false:`},
	{sysCommands, `case c.Reason == "":`, `case false:`},
	{sysCommands, `if retirePlan(r, v, m.gates).Hash != hex.EncodeToString(c.PlanHash) {`, `if false && retirePlan(r, v, m.gates).Hash != hex.EncodeToString(c.PlanHash) {`},
	{sysCommands, `if reasons := m.gates.Ask(StepRetire, v); len(reasons) > 0 {`, `if reasons := m.gates.Ask(StepRetire, v); false && len(reasons) > 0 {`},
	{sysCommands, `case v.Identities[i].Kind == Controller:`, `case false:`},
	{sysCommands, `if len(names) > 0 && reason == "" {`, `if false {`},
	{sysCommands, `r.enter(phases.Undoing,`, `r.enter(phases.Withdrawing,`},
	{sysApply, `return checkRootSigns(a)`, `return nil`},
	{sysSightings, `id.Path == c.By && others {`, `id.Path == c.By && others && false {`},
	{sysSightings, `id.Path == c.By && others {`, `id.Path == c.By && (others || len(all) > 1) {`},

	{sysView, `if m.Trusted() {`, `if m.State == members.Unsealed {`},
	{sysView, `q.QueryContext(ctx, selectSightings)`, "q.QueryContext(ctx, selectSightings+` OR true`)"},
	{sysView, `if r.phase.Undo() {`, `if false {`},
	{sysView, `slices.Contains(k.trusts, s.sums[phases.Before]), slices.Contains(k.trusts, s.sums[phases.After])`, `true, slices.Contains(k.trusts, s.sums[phases.After])`},
	{sysView, `slices.Contains(k.trusts, s.sums[phases.Before]), slices.Contains(k.trusts, s.sums[phases.After])`, `slices.Contains(k.trusts, s.sums[phases.Before]), true`},

	{sysWish, `!leaf.NotAfter.After(w.Stray[id].NotAfter) ||`, `false ||`},
	{sysWish, `|| bytes.Equal(w.Foreign[id], sum[:])`, `|| false && bytes.Equal(w.Foreign[id], sum[:])`},
	{sysSightings, `if leaf.Issuer == "" {`, `if false {`},
	{sysView, `s.stray[id] = leaf.Seq < l.Seq`, `s.stray[id] = false && leaf.Seq < l.Seq`},
	{sysWish, `if x.phase.Undo() {`, `if false {`},
	{sysWish, `if len(w.Bundle) > 1 && !x.keyLost() {`, `if false {`},

	{phasesFile, `func (p Phase) Ended() bool { return p == Done || p == RolledBack }`, `func (p Phase) Ended() bool { return p == Done }`},
}
