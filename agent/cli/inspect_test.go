package cli_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety/safetytest"
)

func TestInspectReportsLoginsAndPermissionsThatAreOff(t *testing.T) {
	h := newHost(t)
	i := h.cassandra.Instance()
	ports := fmt.Sprintf("listen_address: 127.0.0.1\nrpc_address: 127.0.0.1\nstorage_port: %d\nnative_transport_port: %d\n",
		i.StoragePort, i.NativePort)

	for settings, want := range map[string]string{
		"": "no-login",
		"authenticator: {class_name: org.apache.cassandra.auth.AllowAllAuthenticator}": "no-login",
		"authenticator: PasswordAuthenticator":                                         "no-permissions",
		"authenticator: PasswordAuthenticator\nauthorizer: CassandraAuthorizer":        "",
	} {
		path := filepath.Join(t.TempDir(), "cassandra.yaml")
		if err := os.WriteFile(path, []byte(ports+settings), 0o600); err != nil {
			t.Fatal(err)
		}

		out := h.run("inspect", path).out
		if !strings.Contains(out, "no-audit-log") {
			t.Errorf("got %s, want no-audit-log in it", out)
		}
		if got := regexp.MustCompile(`no-login|no-permissions`).FindString(out); got != want {
			t.Errorf("%q: got %q, want %q in\n%s", settings, got, want, out)
		}
	}
}

func TestInspectGivesTheVerdictOfTheOtherViews(t *testing.T) {
	h := newHost(t)
	sound := map[string]string{"listen_address": "127.0.0.1", "rpc_address": "127.0.0.1",
		"storage_port": fmt.Sprint(h.cassandra.Instance().StoragePort), "native_transport_port": fmt.Sprint(h.cassandra.Instance().NativePort),
		"authenticator": "PasswordAuthenticator", "authorizer": "CassandraAuthorizer", "internode_authenticator": "com.example.Peers",
		cql.ServerOptions + "internode_encryption": "all", cql.ServerOptions + "optional": "false", cql.ServerOptions + "require_client_auth": "true",
		cql.ClientOptions + "enabled": "true", cql.ClientOptions + "optional": "false"}
	onlyFiles := safetytest.Weakness{Settings: sound, Verdict: "shows no serious problem, but too much is unknown"}
	secondPort := safetytest.Weakness{Settings: map[string]string{"native_transport_port_ssl": "9142"},
		Verdict: "is at risk: a node accepts plaintext CQL"}

	for _, w := range append([]safetytest.Weakness{onlyFiles, secondPort}, safetytest.Weaknesses...) {
		if w.Settings == nil { // cassandra.yaml does not show it
			continue
		}
		settings := maps.Clone(sound)
		maps.Copy(settings, w.Settings)

		path := filepath.Join(t.TempDir(), "cassandra.yaml")
		if err := os.WriteFile(path, asYAML(settings), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := h.run("inspect", path).out; !strings.Contains(got, "This node "+w.Verdict) {
			t.Errorf("%s: got\n%swant %q", w.Rule, got, w.Verdict)
		}
	}
}

// asYAML turns dotted names into sections.
func asYAML(settings map[string]string) (text []byte) {
	previous := ""
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		section, key, isNested := strings.Cut(name, ".")
		if !isNested {
			text = fmt.Appendf(text, "%s: %s\n", name, settings[name])
			continue
		}

		if section != previous {
			text, previous = fmt.Appendf(text, "%s:\n", section), section
		}
		text = fmt.Appendf(text, "  %s: %s\n", key, settings[name])
	}
	return text
}
