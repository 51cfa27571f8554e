//go:build linux && components

package terraform

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

type object = map[string]any

// workspace is a user's home folder with the provider installed, a configuration, and a controller.
type workspace struct {
	t         *testing.T
	plane     *controllers.Plane
	tool, dir string
	// login is the part of the environment that holds the credentials.
	login []string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func needFullTier(t *testing.T) {
	tier.Full(t)
}

func startController(t *testing.T) *controllers.Plane {
	hosts, err := process.Claim(160, 1, 9640, 9641, 9642, 9643, 9644)
	must(t, err)
	t.Cleanup(hosts.Release)
	plane, err := controllers.Start(t.Context(), controllers.Options{Dir: t.TempDir(), Bin: programs.Dir(t), Host: hosts.Host,
		Regions: []string{"eu"}, Root: "lab"})
	if plane != nil {
		t.Cleanup(plane.Stop)
	}
	must(t, err)
	return plane
}

// newWorkspace installs the provider as the guide says. tool is tofu or terraform.
func newWorkspace(t *testing.T, tool string, plane *controllers.Plane) *workspace {
	w := &workspace{t: t, plane: plane, dir: t.TempDir(), login: []string{"CSM_CERT=" + plane.AdminFile},
		tool: filepath.Join(thirdparty.Conda(t, "opentofu=1.11.5", "terraform=1.15.5"), "bin", tool)}
	plugins := filepath.Join(w.dir, ".terraform.d", "plugins")
	if out, err := exec.CommandContext(t.Context(), "make", "-C", "../../..", "install-terraform", "TERRAFORM_PLUGINS="+plugins).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	w.write("versions.tf", guide(t, "Install and connect"))
	w.run(0, "init -plugin-dir "+plugins)
	return w
}

// guide returns the configuration in a section of the guide.
func guide(t *testing.T, section string) string {
	return manual.Read(t, "guides/terraform.md").Section(t, section).Blocks("hcl")[0].Text
}

func (w *workspace) write(name, text string) {
	must(w.t, os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o600))
}

func (w *workspace) read(name string) string {
	w.t.Helper()
	text, err := os.ReadFile(filepath.Join(w.dir, name))
	must(w.t, err)
	return string(text)
}

// edit replaces the first occurrence of a text in main.tf.
func (w *workspace) edit(old, replacement string) {
	w.t.Helper()
	if !strings.Contains(w.read("main.tf"), old) {
		w.t.Fatalf("main.tf has no %q", old)
	}
	w.write("main.tf", strings.Replace(w.read("main.tf"), old, replacement, 1))
}

// run runs the tool with the words of line. It must exit with code, and print each of want.
func (w *workspace) run(code int, line string, want ...string) string {
	w.t.Helper()
	c := exec.CommandContext(w.t.Context(), w.tool, strings.Fields(line)...)
	c.Dir = w.dir
	c.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + w.dir, "CHECKPOINT_DISABLE=1", "TF_CLI_ARGS=-no-color", "TF_INPUT=0",
		"CSM_SERVER=" + w.plane.Controllers[0].IP.String(), "CSM_CA_PIN=" + w.plane.API.Pin}, w.login...)
	out, err := c.CombinedOutput()
	unwrapped := strings.Join(strings.Fields(string(out)), " ")
	if c.ProcessState.ExitCode() != code || slices.ContainsFunc(want, func(s string) bool { return !strings.Contains(unwrapped, s) }) {
		w.t.Fatalf("%s: %v, want exit code %d and %q in:\n%s", line, err, code, want, out)
	}
	return string(out)
}

// apply plans, checks the action on each resource that changes, and applies. A second plan must be empty.
func (w *workspace) apply(want map[string]string) {
	w.t.Helper()
	shown := w.run(0, "plan -out plan")
	var plan struct {
		Changes []struct {
			Address string
			Change  struct{ Actions []string }
		} `json:"resource_changes"`
	}
	must(w.t, json.Unmarshal([]byte(w.run(0, "show -json plan")), &plan))
	got := map[string]string{}
	for _, c := range plan.Changes {
		if action := strings.Join(c.Change.Actions, ","); action != "no-op" {
			got[c.Address] = action
		}
	}
	if !maps.Equal(got, want) {
		w.t.Fatalf("the plan is %v, want %v\n%s", got, want, shown)
	}
	w.run(0, "apply plan")
	w.run(0, "plan -detailed-exitcode")
}

// attributes returns an attribute of each resource in the state, by the resource's address.
func (w *workspace) attributes(name string) map[string]string {
	var state struct {
		Resources []struct {
			Type, Name string
			Instances  []struct{ Attributes object }
		}
	}
	must(w.t, json.Unmarshal([]byte(w.read("terraform.tfstate")), &state))
	all := map[string]string{}
	for _, r := range state.Resources {
		all[r.Type+"."+r.Name], _ = r.Instances[0].Attributes[name].(string)
	}
	return all
}

// post changes something behind Terraform's back. It confirms the plan of a change that needs one.
func (w *workspace) post(name string, body object) object {
	w.t.Helper()
	send := func(query, hash string) (result object) {
		text, _ := json.Marshal(body)
		request, err := http.NewRequestWithContext(w.t.Context(), http.MethodPost,
			"https://"+w.plane.Controllers[0].Address(9640)+"/v1/"+name+query, bytes.NewReader(text))
		must(w.t, err)
		request.Header = http.Header{"Content-Type": {"application/json"}, "Csm-Plan": {hash}}
		response, err := w.plane.API.Client.Do(request)
		must(w.t, err)
		defer response.Body.Close()
		_ = json.NewDecoder(response.Body).Decode(&result) // some responses are empty
		return result
	}
	result := send("", "")
	if result["reason"] == "plan-needed" {
		result = send("", fmt.Sprint(send("?planOnly=true", "")["hash"]))
	}
	if result["status"] != nil {
		w.t.Fatalf("%s: %v", name, result)
	}
	return result
}

// expect checks that the JSON of a resource, or the error of reading it, holds a text.
func (w *workspace) expect(name, want string) {
	w.t.Helper()
	var got json.RawMessage
	if err := w.plane.API.Do(w.t.Context(), http.MethodGet, "/v1/"+name, nil, &got); err != nil {
		got = []byte(err.Error())
	}
	if !strings.Contains(string(got), want) {
		w.t.Fatalf("%s has no %q: %s", name, want, got)
	}
}
