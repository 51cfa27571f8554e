//go:build linux && components

// Package web drives the web interface in Chromium, against a real controller and real agents beside simulated or real
// Cassandra nodes. This file starts the system. The scenarios are in the .mjs files.
package web

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/browser"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

var smallFleet = []fleetsim.Ring{
	{Cluster: "prod", First: 1, Nodes: 3, Datacenters: 1, Racks: 3},
	{Cluster: "staging", First: 4, Nodes: 1, Datacenters: 1, Racks: 1},
}

func TestScenarios(t *testing.T) {
	run(t, []string{"eu-west"}, smallFleet, 50*time.Millisecond, "scenarios.mjs")
}

func TestEveryDialogAndARotation(t *testing.T) {
	onlyInFull(t)
	run(t, []string{"eu-west"}, smallFleet, 50*time.Millisecond, "thorough.mjs")
}

func TestHundredsOfUsersAndCertificates(t *testing.T) {
	onlyInFull(t)
	run(t, []string{"eu-west"}, smallFleet, 50*time.Millisecond, "crowded.mjs")
}

func TestEveryForm(t *testing.T) {
	onlyInFull(t)
	run(t, []string{"eu-west"}, smallFleet, 50*time.Millisecond, "forms.mjs")
}

func TestFormsThatFollowAFailure(t *testing.T) {
	onlyInFull(t)
	run(t, []string{"eu-west"}, smallFleet, 50*time.Millisecond, "failures.mjs")
}

func TestRolesPasswordsAndDoubleClicks(t *testing.T) {
	onlyInFull(t)
	runScript(t, startControllers(t, "lab", "eu-west"), "people.mjs")
}

func TestRefusalsAndResultsOnScreens(t *testing.T) {
	onlyInFull(t)
	runScript(t, startControllers(t, "lab", "eu-west"), "results.mjs")
}

func TestJourneysOnANewSystem(t *testing.T) {
	onlyInFull(t)
	runScript(t, startControllers(t, "none", "eu-west"), "journeys.mjs")
}

// TestScreenshots is `make screenshots`.
func TestScreenshots(t *testing.T) {
	if os.Getenv("CSM_SCREENSHOTS") == "" {
		tier.Full(t)
		t.Setenv("CSM_SCREENSHOTS", t.TempDir())
	}
	run(t, []string{"eu-west", "us-east", "ap-south"}, []fleetsim.Ring{
		{Cluster: "prod", First: 1, Nodes: 24, Datacenters: 2, Racks: 3},
		{Cluster: "staging", First: 25, Nodes: 3, Datacenters: 1, Racks: 3},
		{Cluster: "analytics", First: 28, Nodes: 3, Datacenters: 1, Racks: 1},
	}, time.Second, "screenshots.mjs")
}

// run starts one controller in each region and the rings, whose Cassandra takes about reload to reload, and runs a script.
func run(t *testing.T, regions []string, rings []fleetsim.Ring, reload time.Duration, script string) {
	plane := startControllers(t, "lab", regions...)
	for _, r := range rings {
		cluster := map[string]string{"id": r.Cluster, "authority": "root", "cassandraName": r.Cluster}
		must(t, plane.API.Do(t.Context(), http.MethodPost, "/v1/tenants/default/clusters", cluster, nil))
	}
	spec, err := fleetsim.Over(plane, t.TempDir(), 1, fleetsim.Pace{Reload: reload}, rings...)
	must(t, err)
	must(t, fleetsim.Lay(t.Context(), spec, fleetsim.TokensOf(plane)))
	agents, err := fleetsim.Start(spec, plane.Bin)
	must(t, err)
	t.Cleanup(agents.Kill)
	runScript(t, plane, script)
}

func startControllers(t *testing.T, root string, regions ...string) *controllers.Plane {
	bin := programs.Dir(t)
	hosts, err := process.Claim(150, len(regions), 9640, 9641, 9642, 9643, 9644)
	must(t, err)
	t.Cleanup(hosts.Release)
	backup := "to: file://" + t.TempDir()
	if root == "none" { // the administrator of a new system sets up backups too
		backup = "destinations: [file://" + t.TempDir() + "]"
	}
	plane, err := controllers.Start(t.Context(), controllers.Options{Dir: t.TempDir(), Bin: bin, Host: hosts.Host, Regions: regions,
		Root: root, Extra: "login: {max_failures: 3}\nbackup: {" + backup + "}\n"})
	if plane != nil {
		t.Cleanup(plane.Stop)
	}
	must(t, err)
	return plane
}

func runScript(t *testing.T, plane *controllers.Plane, script string, env ...string) {
	scripts, _ := filepath.Glob("*.mjs")
	for _, name := range scripts { // go test's cache notices only the files that the test itself reads
		_, err := os.ReadFile(name)
		must(t, err)
	}
	env = append(env, "CSM_PROGRAMS="+plane.Bin, "CSM_TEMP="+t.TempDir(), "CSM_PIN="+plane.API.Pin)
	out, err := browser.Script{Dir: ".", Args: []string{"--test-reporter=spec", script}, Env: env, Plane: plane}.Run(t.Context())
	t.Logf("%s", out)
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, plane.Tails(10))
	}
}

func onlyInFull(t *testing.T) {
	tier.Full(t)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
