//go:build components

package commands_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// settleAlerts runs the loops of alerts for longer than the delays of quickAlerts.
func (u user) settleAlerts() {
	for range 3 {
		u.w.Log.Clock.Advance(time.Minute)
		u.w.RunLoop("warn of expiring certificates")
		u.w.RunLoop("announce changes of health conditions")
	}
}

const quickAlerts = "notify settings --raise-after 1s --resolve-after 1s"

// judgements returns the problems that the doctor and the alerts show, as "type resource", and whether each pages.
func (u user) judgements() (byDoctor, byAlerts map[string]bool) {
	var d doctor.Diagnosis
	u.must(json.Unmarshal([]byte(u.prints(0, "api GET /v1/tenants/default/diagnosis")), &d))
	byDoctor, byAlerts = map[string]bool{}, map[string]bool{}
	for _, f := range d.Findings {
		// That one repeats leaf-expires.
		if f.Severity != doctor.Info && f.Code != "do-not-restart" {
			cluster, _, _ := strings.Cut(f.Resource, "/nodes/")
			key := alert.CanonicalType(f.Code) + " " + cluster
			byDoctor[key] = byDoctor[key] || f.Severity == doctor.Critical
		}
	}
	open, err := alert.List(u.t.Context(), u.w.Log.Store, "")
	u.must(err)
	for _, a := range open {
		if a.Severity >= events.Medium {
			byAlerts[a.Type+" "+a.Resource] = a.Severity >= events.High
		}
	}
	return byDoctor, byAlerts
}

func TestOpenAlertsAlwaysEqualTheConditions(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	seed, _ := strconv.ParseUint(cmp.Or(os.Getenv("RAPID_SEED"), "1"), 10, 64)
	random, u := rand.New(rand.NewPCG(seed, 0)), newUser(t)
	first, clock := u, u.w.Log.Clock
	u.prints(0, quickAlerts+" --expiry-thresholds 14d,1d") // a threshold above 21 days warns ahead of the doctor
	var agents []*resttest.Agent
	for i, cluster := range slices.Repeat([]string{u.w.Cluster("a"), u.w.Cluster("b")}, 2) {
		agents = append(agents, u.w.Join(cluster, fmt.Sprint("n", i)))
		agents[i].Store.NotAfter = timestamppb.New(clock.Now().Add(90*day + 30*time.Minute))
		agents[i].Install()
	}

	steps := 40
	if tier.IsFull() {
		steps = 120
	}

	frozen, seen := map[string]bool{}, map[string]bool{}
	for step := range steps {
		i := random.IntN(len(agents))
		a, broken := agents[i], random.IntN(3) == 0
		switch cluster := resource.Parent(a.Node); random.IntN(7) {
		case 0:
			a.Agent.Hold = map[bool]string{true: "forgotten"}[broken]
		case 1:
			a.Store.State = map[bool]agentv1.InstallState{true: agentv1.InstallState_INSTALL_STATE_FAILED,
				false: agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN}[broken]
		case 2:
			a.Store.NotAfter = timestamppb.New(clock.Now().Add(time.Duration(random.IntN(90)-10)*day + 30*time.Minute))
		case 3:
			if frozen[cluster] = !frozen[cluster]; frozen[cluster] {
				u.must(u.w.Fleet.Freeze(t.Context(), cluster, "forgotten", time.Time{}, "ada"))
			} else {
				u.must(u.w.Fleet.Unfreeze(t.Context(), cluster, "done", "ada"))
			}
		case 4:
			if broken {
				u.must(u.w.Fleet.Disconnected(t.Context(), a.UID, a.Incarnation, fmt.Sprint(i+1)))
			}
		default:
			u.w.Pass(time.Duration(random.IntN(10)) * day)
			u = first.as(u.w.Admin("ada"))
		}
		a.Report()
		// A step takes whole hours, so no deadline passes while the alerts settle. The hour also ends the batching of warnings.
		clock.Advance(117 * time.Minute)
		u.settleAlerts()

		byDoctor, byAlerts := u.judgements()
		if !maps.Equal(byDoctor, byAlerts) {
			t.Fatalf("seed %d, step %d:\ndoctor: %v\nalerts: %v", seed, step, byDoctor, byAlerts)
		}
		code := min(len(byAlerts), 1)
		for key, pages := range byAlerts {
			if seen[strings.Fields(key)[0]] = true; pages {
				code = 2
			}
		}
		u.prints(code, "check")
	}
	if len(seen) < 6 {
		t.Errorf("the walk met only %v", seen)
	}
}

func TestRulesThatCannotMatchAreRefused(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	prod := u.w.Cluster("prod")
	u.w.Join(prod, "n1")
	u.prints(0, "notify create system/log --type syslog --url tls://127.0.0.1:6514 -c prod", "--resource "+prod)
	for flags, want := range map[string]string{
		"":                                       "no flag",
		"--event alert:agent-awya":               "did you mean agent-away?",
		"--event agent-away":                     "did you mean alert:agent-away?",
		"--event alert:held --severity critical": "never critical",
		"--event alert:no-quorum --for-tenant default": "belongs to no tenant",
		"-c prdo":                                 "prdo",
		"--resource " + prod + "/nodes/n2":        "n2",
		"--resource tenants/default/cluster/prod": "not the full name",
		"--resource system --for-tenant default":  "none of the rule's tenants",
		"--owner group:nobody":                    "nobody",
		"--owner user:nobody":                     "nobody",
	} {
		if r := u.run(strings.Fields("notify rule add system/log " + flags)...); r.code < 2 || !strings.Contains(r.err, want) {
			t.Errorf("%s: exit %d: %s", flags, r.code, r.err)
		}
	}
	u.prints(0, "notify rule add system/log --event alert:leaf-expires --resource "+prod+"/nodes/n1")
	u.prints(0, "notify rule add system/log -c prod", "rule 3")
}

func TestASilenceHasAScopeAReasonAndAnEnd(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	a := u.w.Join(u.w.Cluster("prod"), "n1")
	a.Agent.Hold = "maintenance"
	a.Report()
	u.prints(0, quickAlerts+" --repeat-after 2h --web-url https://csm.example.net/", "2h", "https://csm.example.net")
	u.prints(2, "notify settings --web-url csm.example.net")
	for _, flags := range []string{"-c prod --until 1h", "-c prod --reason work", "--until 1h --reason work",
		"-c prod --until 31d --reason work", "--alert hled --until 1h --reason work", "--resource system --until 1h --reason work",
		"--resource tenants/default2 --until 1h --reason work", "--alert controller-unreachable --until 1h --reason work"} {
		u.prints(2, "notify silence create work "+flags)
	}
	u.prints(4, "notify silence create work -c prdo --until 1h --reason work")
	u.holding("vic", "viewer", "tenants/default").prints(3, "notify silence create work -c prod --until 1h --reason work")
	olga := u.holding("olga", "operator", "tenants/default")
	olga.prints(3, "notify silence create system/work -c prod --until 1h --reason work")
	olga.prints(0, "notify silence create work -c prod --until 1h --reason work", "olga")
	u.prints(0, "notify silence create system/backups --alert no-backup --until 2d --reason trial")
	u.settleAlerts()
	u.prints(0, "notify alerts", "(silenced by work) node default/prod/n1", "(silenced by system/backups)")
	u.prints(0, "notify silence delete system/backups")
	u.w.Pass(time.Hour)
	u.settleAlerts()
	u.omits("notify alerts", "silenced")
	u.w.RunLoop("send digests and delete expired silences")
	u.omits("notify silence list", "work")
}

func TestTheGuideOfNotifications(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod-eu")
	var posts atomic.Int32
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { posts.Add(1) }))
	defer receiver.Close()
	url := u.file("url", receiver.URL+"/hook\n")
	local := strings.NewReplacer("--type pagerduty", "--type pagerduty --url "+receiver.URL, "pagerduty.key", u.file("key", "key\n"),
		"slack.url", url, "ping.url", url, "'rack 4 moves'", "work")
	// test/e2e/audit follows the section on channels, which needs real servers.
	guide, _, _ := strings.Cut(string(u.read("../../../../docs/guides/notifications.md")), "\n## Channels\n")
	for _, block := range strings.Split(guide, "```sh\n")[1:] {
		block, _, _ = strings.Cut(block, "```")
		for line := range strings.Lines(block) {
			u.prints(0, strings.TrimPrefix(strings.TrimSpace(local.Replace(line)), "csm "))
		}
	}
	if posts.Load() != 3 {
		t.Errorf("%d requests, want a page, its end and a chat message", posts.Load())
	}
}

func TestTheDoctorShowsEachStoreOfAnExpiryAlert(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	a := u.w.Join(u.w.Cluster("prod"), "n1")
	expiresIn := func(days int) {
		a.Store.NotAfter = timestamppb.New(u.w.Log.Clock.Now().AddDate(0, 0, days))
		a.Report()
	}
	expiresIn(25)
	u.settleAlerts()
	u.prints(0, "check expiry", "prod/n1: the certificate of store node expires at")
	expiresIn(3)
	u.settleAlerts()
	a.Store.NotAfter = nil
	a.Report()
	u.settleAlerts()
	u.prints(2, "check expiry -c prod", "prod/n1: the agent reads no certificate", "within 7d")
	expiresIn(90)
	u.prints(0, "check expiry", "all is well")
}

func TestNewFindingsMakeOneDigest(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	found := u.withFindings(5)
	digests := func(after time.Duration, want int) {
		t.Helper()
		u.w.Pass(after)
		u.w.RunLoop("send digests and delete expired silences")
		if got := u.auditEntries("--action", "finding.digest"); len(got) != want {
			t.Fatalf("want %d digests: %+v", want, got)
		}
	}
	u.prints(0, "compliance finding accept "+found[0]+" --ttl 2h --reason pilot")
	digests(time.Hour, 1)
	u.prints(0, "audit search --action finding.digest -o json", "new compliance findings: 4", "and 3 more")
	digests(2*time.Hour, 1)
	digests(24*time.Hour, 2) // the exception has expired
	digests(48*time.Hour, 2)
}

func TestAProblemNamesTheSameOperationInEachView(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, quickAlerts)
	a := u.w.Join(u.w.Cluster("prod_eu"), "n1")
	a.Install()
	a.Store.State = agentv1.InstallState_INSTALL_STATE_FAILED
	a.Report()
	u.settleAlerts()

	want := `"operation":"renewNode","resource":"` + a.Node + `"`
	for _, path := range []string{a.Node, "tenants/default/diagnosis", "tenants/default/alerts"} {
		if got := strings.Join(strings.Fields(u.prints(0, "api GET /v1/"+path)), ""); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s in it", path, got, want)
		}
	}
}
