//go:build components

package commands_test

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/cmd/csm/commands"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestTheFirstClusterByHand(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.golden("whoami", u.ok(u.run("whoami")).out)
	u.golden("ca_create", u.ok(u.run("ca", "create", "main", "--region", "eu,us")).out)
	u.golden("cluster_create", u.ok(u.run("cluster", "create", "prod-eu", "--ca", "main", "--cassandra-name", "ring")).out)
	join := u.ok(u.run("cluster", "join-command", "prod-eu/n7", "--script=false", "--dns", "n7.example", "--ip", "10.0.0.7"))
	u.golden("join_command", join.out)
	u.golden("node_list_pending", u.ok(u.run("node", "list")).out)
	u.w.Join("tenants/default/clusters/prod-eu", "n8")
	u.golden("node_list", u.ok(u.run("node", "list", "-c", "prod-eu")).out)
	u.golden("node_get", u.ok(u.run("node", "get", "prod-eu/n8")).out)
	u.golden("why", u.ok(u.run("why", "n8", "-c", "prod-eu")).out)
	u.golden("cluster_list", u.ok(u.run("cluster", "list")).out)
	u.golden("ca_list", u.ok(u.run("ca", "list")).out)
	u.w.BackUp()
	u.golden("status", u.ok(u.run("status")).out)
	u.golden("certificate_list_system", u.ok(u.run("certificate", "list", "--system")).out)
	u.ok(u.run("events"))
	if names := u.ok(u.run("node", "list", "-o",
		"name")).out; names != "tenants/default/clusters/prod-eu/nodes/n7\ntenants/default/clusters/prod-eu/nodes/n8\n" {
		t.Errorf("%q", names)
	}
}

func TestJSONIsTheResourceUnchanged(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	viaCLI := u.ok(u.run("cluster", "get", "prod", "-o", "json")).out
	raw := u.ok(u.run("api", "GET", "/v1/tenants/default/clusters/prod", "-o", "json")).out
	if viaCLI != raw || !strings.Contains(raw, `"etag"`) {
		t.Fatalf("%s\n%s", viaCLI, raw)
	}
}

func TestExitCodesSayWhatHappened(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	u.exits(2, u.run("cluster", "lsit"))
	u.exits(2, u.run("node", "get", "n1"))
	u.exits(4, u.run("node", "get", "prod/n1"))
	u.exits(4, u.run("cluster", "get", "nothing"))
	u.exits(3, u.run("cluster", "create", "prod", "--ca", "internal"))
	u.exits(4, u.run("status", "--context", "nothing"))
	r := u.exits(5, u.run("status", "--server", "https://127.0.0.1:1"))
	if !strings.Contains(r.err, "cannot be reached") || !strings.Contains(r.err, "do:") {
		t.Errorf("%s", r.err)
	}
	u.exits(7, u.run("status", "--ca-pin", "sha256:"+strings.Repeat("00", 32)))
	if err := u.w.People.RevokeAdmin(context.Background(), "ada", "test", "left"); err != nil {
		t.Fatal(err)
	}
	u.exits(3, u.run("status"))
	u.env["HOME"] = t.TempDir()
	if r := u.exits(2, u.run("status")); !strings.Contains(r.err, "csm context set") {
		t.Errorf("%s", r.err)
	}
}

func TestADegradedSystemExitsWithTen(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ok(u.run("status", "--verify"))
	u.w.Quorum.Differ()
	u.exits(10, u.run("status", "--verify"))
	u.w.Quorum.Lose()
	r := u.exits(10, u.run("status"))
	if !strings.Contains(r.out, "start csm2 or csm3") {
		t.Errorf("%s", r.out)
	}
}

func TestTheNextControllerIsAskedWhenOneIsAway(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	r := u.ok(u.run("whoami", "-v", "--server", "https://127.0.0.1:1,"+u.w.Server.URL))
	if !strings.Contains(r.err, "asking the next controller") {
		t.Errorf("%s", r.err)
	}
}

func TestAControllersAnswerIsToldRatherThanThatOthersAreAway(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	u.w.Log.Fail(fault.New(fault.Unavailable, "no-quorum", "there is no quorum: 1 of 3 controllers answers").Do("start csm2 or csm3"))
	r := u.exits(5, u.run("cluster", "create", "other", "--ca", "internal", "--server", u.w.Server.URL+",https://127.0.0.1:1"))
	if !strings.Contains(r.err, "start csm2 or csm3") {
		t.Errorf("%s", r.err)
	}
}

func TestGraveChangesNeedTheHashOfTheirPlan(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	freeze := []string{"cluster", "freeze", "prod", "--reason", "incident"}
	u.exits(2, u.run(freeze[:3]...)) // no reason
	if r := u.exits(3, u.run(append(freeze, "--yes")...)); !strings.Contains(r.err, "--dry-run") {
		t.Errorf("%s", r.err)
	}
	plan := u.ok(u.run(append(freeze, "--dry-run")...))
	hash := regexp.MustCompile(`--plan ([0-9a-f]{16})`).FindStringSubmatch(plan.err)
	if hash == nil {
		t.Fatalf("%s", plan.err)
	}
	if out := u.ok(u.run("cluster", "get", "prod", "-o", "json")).out; !strings.Contains(out, `"state": "active"`) {
		t.Fatalf("--dry-run changed something: %s", out)
	}
	u.exits(6, u.run(append(freeze, "--plan", strings.Repeat("0", 16))...))
	u.ok(u.run(append(freeze, "--plan", hash[1])...))
	u.exits(6, u.run(append(freeze, "--plan", hash[1])...)) // the cluster has changed
	u.exits(3, u.run("cluster", "unfreeze", "prod", "--reason", "over"))
	u.ok(u.run("cluster", "unfreeze", "prod", "--reason", "over", "--yes"))
	u.ok(u.run("context", "set", "test", "--protected"))
	u.exits(3, u.run("cluster", "unfreeze", "prod", "--reason", "over", "--yes"))
}

func TestACertificateIsIssuedShownFoundAndRevoked(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	dir := t.TempDir()
	csr := filepath.Join(dir, "app.csr")
	if err := os.WriteFile(csr, []byte(u.w.CSR("app.example")), 0o600); err != nil {
		t.Fatal(err)
	}
	u.ok(u.run("certificate", "issue", "--csr", csr, "--ca", "internal", "--dry-run"))
	pem := filepath.Join(dir, "app.pem")
	u.ok(u.run("certificate", "issue", "--csr", csr, "--ca", "internal", "--out", pem))
	if b, err := os.ReadFile(pem); err != nil || bytes.Count(b, []byte("BEGIN CERTIFICATE")) != 2 {
		t.Fatalf("%s %v", b, err)
	}
	name := strings.TrimSpace(u.ok(u.run("certificate", "search", "app.example", "-o", "name")).out)
	id := name[strings.LastIndexByte(name, '/')+1:]
	if show := u.ok(u.run("certificate", "inspect", id[:10])).out; !strings.HasPrefix(show, "-----BEGIN CERTIFICATE") {
		t.Fatalf("%s", show)
	}
	u.golden("certificate_list", u.ok(u.run("certificate", "list", "--filter", "template=application")).out)
	u.exits(3, u.run("certificate", "revoke", id[:10]))
	r := u.ok(u.run("certificate", "revoke", id[:10], "--why", "keyCompromise", "--yes"))
	if !strings.Contains(r.err, "Cassandra") || !strings.Contains(r.out, "revoked") {
		t.Fatalf("%+v", r)
	}
	u.exits(4, u.run("certificate", "get", "ffffffff"))
	u.exits(2, u.run("certificate", "list", "--filter", "colour=red"))
	u.golden("certificate_found_none", u.ok(u.run("certificate", "list", "--found")).out)
}

// installing runs a command that renews a node, and lets the node's agent install a certificate when it is asked
// to for this reason.
func (u user) installing(agent *resttest.Agent, reason, line string) result {
	u.t.Helper()
	changes := u.w.Log.Store.Watch("tenants/")
	defer changes.Close()
	done := make(chan result, 1)
	go func() { done <- u.run(u.words(line)...) }()
	for {
		n, err := u.w.Fleet.GetNode(u.t.Context(), agent.Node)
		u.must(err)
		if n.Stores[0].Reason == reason {
			agent.Install()
			return <-done
		}
		select {
		case <-changes.C():
		case r := <-done:
			u.t.Fatalf("no renewal was asked for: %+v", r)
		}
	}
}

func TestARenewalIsFollowedToItsEnd(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := u.w.Join(u.w.Cluster("prod"), "n1")
	r := u.ok(u.installing(agent, "renewal asked for", "node renew prod/n1 --wait"))
	u.wantText(r.out, "installed-unproven")
	u.wantText(r.err, "prod/n1:")
}

func TestAnEmergencyRenewsEveryNode(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := u.w.Join(u.w.Cluster("prod"), "n1")
	const reissue = "cluster reissue -c prod --reason stolen --each 30s"
	hash := u.find(planHash.String(), u.ok(u.run(u.words(reissue+" --dry-run")...)).err)
	u.says(0, u.installing(agent, "emergency: stolen", reissue+" --plan "+hash), "1 of 1: prod/n1")
	u.prints(0, "node moves prod/n1", "unproven")
}

func TestAnInterruptedCommandExitsWith130(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	ctx, stop := context.WithCancel(context.Background())
	stop()
	u.exits(130, u.runIn(ctx, "events", "-f"))
}

func TestTheCAOfARingIsRegisteredShownAndRemoved(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	u.exits(3, u.run("cluster", "join-command", "prod/n7", "--method", "possession")) // no CA is registered yet
	root := filepath.Join(t.TempDir(), "root.pem")
	if err := os.WriteFile(root, u.w.ForeignCA(), 0o600); err != nil {
		t.Fatal(err)
	}
	add := []string{"cluster", "trust", "add-anchor", "prod", "--file", root, "--owner", "PKI team", "--until", "720h", "--dns",
		"*.example", "--network", "10.0.0.0/8", "--first-nodes", "2"}
	u.exits(2, u.run(add...)) // no reason
	add = append(add, "--reason", "ring of today")
	u.exits(2, u.run(append(add, "--network", "10.0.0.0/99")...))
	u.ok(u.run(append(add, "--dry-run")...))
	u.golden("trust_list_before", u.ok(u.run("cluster", "trust", "list")).out)
	u.golden("anchor_add", u.ok(u.run(add...)).out)
	u.golden("trust_get", u.ok(u.run("cluster", "trust", "get", "prod")).out)
	u.golden("join_command_possession", u.ok(u.run("cluster", "join-command", "prod/n7", "--method", "possession")).out)
	u.golden("request_list", u.ok(u.run("node", "list", "--pending")).out)
	u.exits(4, u.run("node", "approve", "prod/n7", "--yes"))
	u.exits(4, u.run("node", "join-request", "get", "nobody"))

	var d struct {
		Anchors []struct{ Kind, SHA256 string }
	}
	if err := json.Unmarshal([]byte(u.ok(u.run("cluster", "trust", "get", "prod", "-o", "json")).out), &d); err != nil || len(d.Anchors) != 2 {
		t.Fatalf("%+v, %v", d, err)
	}
	// CSM's own anchor cannot be removed this way
	u.exits(4, u.run("cluster", "trust", "remove-anchor", "prod", d.Anchors[0].SHA256, "--reason", "x", "--dry-run"))
	remove := []string{"cluster", "trust", "remove-anchor", "prod", d.Anchors[1].SHA256[:12], "--reason", "all have joined"}
	u.exits(3, u.run(append(remove, "--yes")...))
	plan := regexp.MustCompile(`--plan ([0-9a-f]{16})`).FindStringSubmatch(u.ok(u.run(append(remove, "--dry-run")...)).err)
	if plan == nil {
		t.Fatal("no plan")
	}
	u.ok(u.run(append(remove, "--plan", plan[1])...))
	u.exits(4, u.run(append(remove, "--plan", plan[1])...))
}

func TestAClusterIsLetGoWithAHandOverFile(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	u.w.Join("tenants/default/clusters/prod", "n8")
	planOf := func(args ...string) string {
		m := regexp.MustCompile(`--plan ([0-9a-f]{16})`).FindStringSubmatch(u.ok(u.run(append(args, "--dry-run")...)).err)
		if m == nil {
			t.Fatal("no plan")
		}
		return m[1]
	}
	onboard := []string{"cluster", "onboard", "prod", "--reason", "trust first"}
	u.exits(3, u.run(append(onboard, "--yes")...))
	u.ok(u.run(append(onboard, "--plan", planOf(onboard...))...))
	file := filepath.Join(t.TempDir(), "handover.json")
	release := []string{"cluster", "release", "prod", "--reason", "goes to team B", "--out", file}
	u.exits(3, u.run(append(release, "--yes")...))
	if _, err := os.Stat(file); err == nil {
		t.Fatal("a release that was refused left its file")
	}
	hash := planOf(release...)
	u.exits(6, u.run(append(release, "--plan", strings.Repeat("0", 16))...))
	u.ok(u.run(append(release, "--plan", hash)...))
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var h struct {
		Cluster string
		Nodes   []struct{ Name string }
		Anchors []struct{ PEM string }
	}
	if err := json.Unmarshal(b, &h); err != nil || len(h.Nodes) != 1 || len(h.Anchors) != 1 ||
		!strings.Contains(h.Anchors[0].PEM, "BEGIN CERTIFICATE") {
		t.Errorf("%s, %v", b, err)
	}
	if out := u.ok(u.run("cluster", "get", "prod", "-o", "json")).out; !strings.Contains(out, `"state": "released"`) {
		t.Errorf("%s", out)
	}
	u.ok(u.run(append(release, "--plan", hash)...)) // the file still lacks what n8 keeps
	u.wantText(u.exits(3, u.run("cluster", "secure", "prod", "--dry-run")).err, "let go")
}

func TestContextsAreKeptAndChosen(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ok(u.run("context", "set", "other", "--server", "https://csm9.example:9640", "--cluster", "prod"))
	u.golden("context_list", u.ok(u.run("context", "list")).out)
	u.ok(u.run("context", "use", "other"))
	if r := u.ok(u.run("context", "list", "-o", "name")); r.out != "test\nother\n" {
		t.Errorf("%q", r.out)
	}
	u.exits(4, u.run("context", "use", "nothing"))
	u.env["CSM_CONTEXT"] = "test"
	u.ok(u.run("whoami"))
	path := filepath.Join(u.env["HOME"], ".config", "csm", "config.yaml")
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v %v", info.Mode(), err)
	}
	if err := os.WriteFile(path, []byte("contexts:\n- name: a\n  sevrers: [x]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if r := u.exits(2, u.run("whoami")); !strings.Contains(r.err, ":3:") || !strings.Contains(r.err, `did you mean "servers"?`) {
		t.Errorf("%s", r.err)
	}
}

func TestControllersJoinByTokenAndApproval(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.golden("system_join_token", u.ok(u.run("system", "join-command", "--controller", "csm4")).out)
	u.w.Quorum.Pending("csm4", strings.Repeat("ab", 32))
	u.golden("system_controllers", u.ok(u.run("system", "controllers")).out)
	u.exits(3, u.run("system", "approve", "csm4", "--fingerprint", strings.Repeat("00", 32)))
	for _, malformed := range []string{"", "abab", strings.Repeat("xy", 32), strings.Repeat("ab", 33)} {
		r := u.exits(2, u.run("system", "approve", "csm4", "--fingerprint", malformed))
		if !strings.Contains(r.err, "64 hexadecimal digits") || !strings.Contains(r.err, "csm-controller join") {
			t.Errorf("%q: %s", malformed, r.err)
		}
	}
	u.ok(u.run("system", "approve", "csm4", "--fingerprint", "SHA256:"+strings.Repeat("AB:", 31)+"AB"))
	u.confirms("system remove csm4 --reason gone")
	u.omits("system controllers", "csm4")
}

func TestNamesAreCompleted(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Join(u.w.Cluster("prod"), "n1")
	for want, args := range map[string][]string{"prod/n1": {"node", "get", ""}, "prod": {"node", "list", "-c", ""},
		"internal": {"ca", "get", ""}, "csm1": {"system", "remove", ""}} {
		if r := u.ok(u.run(append([]string{"__complete"}, args...)...)); !strings.HasPrefix(r.out, want+"\n") {
			t.Errorf("%v: %q", args, r.out)
		}
	}
}

func TestEachCommandHasHelpWithAnExample(t *testing.T) {
	t.Parallel()
	u := newOfflineUser(t)
	root := commands.Root()
	for _, noun := range root.Commands() {
		for _, c := range append(noun.Commands(), noun) {
			if c.Name() == "help" || c.Name() == "completion" || c.Parent().Name() == "completion" || c.Name() == "version" ||
				c.HasSubCommands() {
				continue
			}
			if c.Example == "" || c.Short == "" {
				t.Errorf("%s has no example", c.CommandPath())
			}
			if r := u.run(append(strings.Fields(c.CommandPath())[1:], "--help")...); r.code != 0 {
				t.Errorf("%s --help: %+v", c.CommandPath(), r)
			}
		}
	}
	var doc map[string]any
	if err := json.Unmarshal([]byte(u.ok(u.run("version", "-o", "json")).out), &doc); err != nil || doc["version"] == nil {
		t.Error(err)
	}
}

func TestAMistypedTenantOrClusterIsNeverWell(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	for _, args := range [][]string{{"-T", "defualt"}, {"-c", "pord"}} {
		r := u.exits(3, u.run(append([]string{"check", "expiry"}, args...)...))
		if !strings.Contains(r.out, "UNKNOWN") || !strings.Contains(r.out, args[1]) || !strings.Contains(r.out, "did you mean") {
			t.Errorf("%v: %s", args, r.out)
		}
		for _, noun := range []string{"node", "certificate", "rollout"} {
			u.exits(4, u.run(append([]string{noun, "list"}, args...)...))
		}
	}
	u.ok(u.run("check", "expiry", "-c", "prod"))
}

func TestCheckSpeaksNagiosAndNothingElse(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	if r := u.exits(0, u.run("check", "quorum", "freeze")); r.err != "" ||
		!strings.HasPrefix(r.out, "CSM OK - all is well | voters=1;1:;1:;0;1 freezes=0") {
		t.Errorf("%q %q", r.out, r.err)
	}
	u.w.Quorum.Lose()
	if r := u.exits(2, u.run("check")); r.err != "" || !strings.HasPrefix(r.out, "CSM CRITICAL - ") {
		t.Errorf("%q %q", r.out, r.err)
	}
	u.exits(2, u.run("check", "--server", "https://127.0.0.1:1"))
	for _, wrong := range [][]string{{"check", "moon"}, {"check", "--moon"}, {"check", "--context", "nothing"},
		{"check", "--ca-pin", "sha256:" + strings.Repeat("00", 32)}} {
		if r := u.exits(3, u.run(wrong...)); r.err != "" || !strings.HasPrefix(r.out, "CSM UNKNOWN - ") {
			t.Errorf("%v: %q %q", wrong, r.out, r.err)
		}
	}
}

func TestTheDoctorNamesTheNextCommand(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.wantText(u.exits(10, u.run("doctor")).out, "no verified backup yet", "csm backup create")
	u.w.BackUp()
	if r := u.exits(0, u.run("doctor")); r.out != "" || !strings.Contains(r.err, "no problems found") {
		t.Errorf("%q %q", r.out, r.err)
	}
	u.wantText(u.exits(0, u.run("doctor")).err, "Production still lacks", "csm notify create", "backups stay on")
	u.ok(u.run("system", "freeze", "--reason", "x", "--plan",
		strings.Fields(u.ok(u.run("system", "freeze", "--reason", "x", "--dry-run")).err)[1][:16]))
	u.w.Quorum.Lose()
	r := u.exits(10, u.run("doctor"))
	if !strings.HasPrefix(r.out, "critical system: csm1 reaches no quorum") ||
		!strings.Contains(r.out, "next: csm system unfreeze") ||
		!strings.Contains(r.out, "not-ready") && !strings.Contains(r.out, "leader: ") {
		t.Errorf("%s", r.out)
	}
	r = u.exits(10, u.run("doctor", "--server", "https://127.0.0.1:1", "-o", "json"))
	if !strings.Contains(r.out, `"code": "no-controller"`) && !strings.Contains(r.out, `"code":"no-controller"`) {
		t.Errorf("%s", r.out)
	}
}

func TestAGraceIsGivenShownAndTakenBack(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.exits(2, u.run("system", "grace", "--until", "24h", "--yes"))
	u.exits(2, u.run("system", "grace", "--until", "soon", "--reason", "x", "--yes"))
	u.exits(3, u.run("system", "grace", "--until", "24h", "--reason", "x"))
	u.exits(3, u.run("system", "grace", "--until", "999h", "--reason", "x", "--yes"))
	u.ok(u.run("system", "grace", "--until", "24h", "--reason", "the site was off", "--yes"))
	if st := u.ok(u.run("status")).out; !strings.Contains(st, "the site was off") {
		t.Errorf("%s", st)
	}
	if !u.w.Grace.Open() {
		t.Error("no grace is in force")
	}
	u.ok(u.run("system", "grace", "--end", "--reason", "all are back"))
	if u.w.Grace.Open() {
		t.Error("the grace was not taken back")
	}
	if r := u.ok(u.run("audit", "search", "--filter", "resource=system/grace", "-o", "name")); strings.Count(r.out,
		"system/auditEntries/") != 2 {
		t.Errorf("%s", r.out)
	}
}

func TestAnEmergencyNeedsThePlanAndSaysWhoIsLeftOut(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	u.w.Join("tenants/default/clusters/prod", "n1")
	u.exits(3, u.run("cluster", "reissue", "-c", "prod", "--reason", "x", "--yes"))
	plan := u.ok(u.run("cluster", "reissue", "-c", "prod", "--reason", "x", "--dry-run"))
	hash := strings.TrimSuffix(strings.Fields(plan.err)[1], ":")
	u.exits(6, u.run("cluster", "reissue", "-c", "prod", "--reason", "x", "--plan", "0000"))
	if r := u.exits(8, u.run("cluster", "reissue", "-c", "prod", "--reason", "x", "--plan", hash, "--each",
		"1s")); !strings.Contains(r.out, "failed") || !strings.Contains(r.err, "Do NOT restart") {
		t.Errorf("%s %s", r.out, r.err)
	}
}

func TestTheManualIsWritten(t *testing.T) {
	t.Parallel()
	u := newOfflineUser(t)
	u.prints(0, "manual ~/pages --markdown")
	u.wantText(string(u.read(u.path("pages/csm.md"))), "### csm node renew", "Usage: csm node renew")
}
