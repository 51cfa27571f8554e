package mutants

import (
	"fmt"
	"go/build"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/test/harness/gobuild"
)

// A place is a folder whose code decides whether something may happen. Its files get mutants unless they are left out by name.
type place struct {
	dir string
	// leftOut names the files that store, read, plan, show or carry out, without ".go".
	leftOut string
	// about selects conditions by their file, function and text, in folders that mostly do other work. Without it, all count.
	about *regexp.Regexp
}

var (
	aboutHolds = regexp.MustCompile(`Held\b|\bheld\(|[^.]held [!=]= nil|(?i)\bhold\b|halted|\.stopped\(|frozen|suspended|\breleased\b|` +
		`\.Copied\(|(manage|repair)Yaml|Mode_MODE|\.Hook\b|wouldStopLastNode|/(helper|freeze)\.go`)
	aboutCallers = regexp.MustCompile(`(?i)authori[sz]|authenticate\(|\breach\b|InReach|permission\b[^.]|\.Covers\(|IsProgram|RefuseLimited`)
	aboutLogins  = regexp.MustCompile(`checkCSRF:|user\.go .*isDisabled`)
	aboutAgents  = regexp.MustCompile(`\.Allowed\(`)
	aboutPlans   = regexp.MustCompile(` (confirmed|checkPlanHash|checkUnconfirmed):`)
	aboutPermits = regexp.MustCompile(`\.Permit\(|permitFor|checkEntitled|ForExport`)
)

// inFunctions selects all conditions of the named functions.
func inFunctions(names string) *regexp.Regexp {
	return regexp.MustCompile(`\.go (` + strings.Join(strings.Fields(names), "|") + `):`)
}

// onlyWords matches the names of the functions that word a result for people, and decide nothing.
var onlyWords = regexp.MustCompile(`^(describe|advise|explain|display)|^[a-z]+(Remedy|Suffix|Notes?)$`)

var places = []place{
	// Securing, and the ring.
	{dir: "controller/fleet/changes/securing", leftOut: `accessstages apply blockers choice commands declare draft endpoints estimate export facts finish impact locallogins
		members outages paths plan podsback result roles rolesfirst run runstages secureview securing stages steps store tools toolstages
		upcoming view waits warnings wayback`},
	{dir: "controller/fleet/nodes/ring"},

	// Rotations and rollouts.
	{dir: "controller/fleet/changes/rotation", leftOut: `advance apply aside back causes closing commands cross csharp emergency exceptions expired gateways impact loaders
		missed module notes obstacles outside partialtls peer plan reloadtrust remedies restore result rotation row service signers stages
		view waits waivers watch waves width`},
	{dir: "controller/fleet/changes/rollout", leftOut: `apply calendar facts history idle impact module obstacles outage pace plan read reason restore
		rollout rows signers start step verbs waits waivers watch width`},

	// Who a caller is, what the caller may do, and which requests leave for another CA.
	{dir: "controller/access/login", leftOut: `applyusers config events leavers module prune scopedkeys service sync tokenkeys users`},
	{dir: "controller/access/login/loginapi", leftOut: `account apikeys auth browser leaving loginapi metrics sessions users`},
	{dir: "controller/access/login/loginapi", about: aboutLogins},
	{dir: "controller/access/ldap", about: aboutLogins},
	{dir: "controller/access", leftOut: `accounts administrators applications bindings change events expiry groups holderapply holderrole holders
		holderuse module renewal roles`},
	{dir: "controller/access/approval", leftOut: `approval events people read rules waits`},
	{dir: "controller/access/idtoken", leftOut: "cache keys"},
	{dir: "controller/access/rbac"},
	{dir: "controller/access/trustrule"},
	{dir: "controller/access/oidc", leftOut: `client config device oidc`},
	{dir: "controller/platform/rest", leftOut: `access approvable audit call compress danger document etag filter fullnames handle item missing page
		permission precondition problem request resource rest room scope socket stale trace watch within`},
	{dir: "controller/platform/rest", about: regexp.MustCompile(aboutCallers.String() + "|" + aboutPlans.String())},
	{dir: "controller/fleet/agents/agentapi", leftOut: `activity calls denied generation handshakes logins places relay resume server session sync systemca trace
		turns writeslots`},
	{dir: "controller/fleet/agents/agentapi", about: aboutAgents},
	{dir: "controller/fleet/certificates/orders", leftOut: `adoption answer apply chain choice dispatch module need obstacle order settings status trial turns`},
	{dir: "controller/fleet/certificates/orders", about: aboutPermits},

	// What the agent may change, and when it is held.
	{dir: "agent/node/decide", leftOut: "words"},
	{dir: "agent/helper", leftOut: "client"},
	{dir: "agent/guard", leftOut: "guard notice status"},
	{dir: "agent/config", leftOut: "config restart sandbox start"},
	{dir: "agent/node", about: aboutHolds},
	{dir: "agent/install", about: aboutHolds},
	{dir: "agent/links", about: regexp.MustCompile(aboutHolds.String() + `| closeClients:`)},
	{dir: "agent/restart", about: aboutHolds},

	// Which CQL connections may pass through an agent.
	{dir: "agent/relay"},
	{dir: "controller/fleet/agents/relay"},
	{dir: "shared/cassandra/cqlrelay", about: inFunctions("forward")},

	// When access ends, and when CSM has seen that it has.
	{dir: "controller/apps/database", about: inFunctions(`applyChange conflict End applyReports prove proofsOf judgeEnded oldPasswordIn
		nextOldSessions isCachedBy on applyOldSessions`)},
	{dir: "controller/apps/bundle/lifecycle", about: inFunctions("finish needsRevocation")},
	{dir: "controller/apps/handover", about: inFunctions("isTemporary outcome checkNoLeak checkReleased checkAllEnded")},
	{dir: "controller/apps/jit", about: inFunctions("Check")},
	{dir: "controller/fleet/certificates/bundle", about: inFunctions("applyRevoke applyLeak applyExpire applyFinish Replaced")},
	{dir: "controller/fleet/nodes/removal", about: inFunctions("readEnds proposeIfGone")},
	{dir: "controller/ops/restore/ended", about: inFunctions(`ofPeople ofCertificates ofNodes isLive changed findEntries withoutLifted find
		common commonOrAny sameOrAny IsComplete`)},
}

// suites are the folders whose tests may notice a mutant. Coverage chooses among these tests.
var suites = strings.Fields(`agent/agenttest agent/config agent/guard agent/helper agent/install agent/links agent/node agent/node/decide
	agent/restart agent/survey controller/access/idtoken controller/access/login controller/access/oidc controller/access/rbac
	controller/access/trustrule controller/cmd/csm/commands controller/fleet/registry controller/fleet/agents/agentapi controller/fleet/changes/securing
	controller/fleet/nodes/ring controller/fleet/changes/rollout controller/fleet/changes/rotation controller/fleet/changes/rotation/phases
	controller/fleet/changes/systemca controller/platform/rest controller/server/requests shared/host/trustedfile
	controller/access/login/loginapi controller/fleet/certificates/orders controller/access controller/access/approval controller/access/ldap
	agent/relay controller/fleet/agents/relay shared/cassandra/cqlrelay controller/apps/database controller/apps/jit
	controller/apps/bundle/bundleapi controller/apps/handover controller/fleet/certificates/bundle controller/fleet/nodes/removal
	controller/ops/restore/ended
`)

// showsNoHarm matches the tests that replay a release's log. They notice any change, whether it harms or not.
var showsNoHarm = regexp.MustCompile(`DecidesAsTheRelease`)

// files returns the place's source files, as paths from the repository's root.
func (p place) files() (files []string, _ error) {
	all, err := filepath.Glob(filepath.Join(repository, p.dir, "*.go"))
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", p.dir, err)
	}

	leftOut := strings.Fields(p.leftOut)
	for _, file := range all {
		name := strings.TrimSuffix(filepath.Base(file), ".go")
		if at := slices.Index(leftOut, name); at >= 0 {
			leftOut = slices.Delete(leftOut, at, at+1)
			continue
		}
		if !strings.HasSuffix(name, "_test") && isBuilt(file) {
			files = append(files, path.Join(p.dir, name+".go"))
		}
	}

	if len(leftOut) > 0 {
		return nil, fmt.Errorf("%s leaves out files that do not exist: %s", p.dir, leftOut)
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%s has no source file", p.dir)
	}
	return files, nil
}

// isBuilt reports whether this platform compiles a file.
func isBuilt(file string) bool {
	tagged := build.Default
	tagged.BuildTags = []string{gobuild.Tag}

	matches, err := tagged.MatchFile(filepath.Split(file))
	return err == nil && matches
}
