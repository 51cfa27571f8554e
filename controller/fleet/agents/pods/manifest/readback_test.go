package manifest

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

// drawValue returns the spelling of a value whose key or dash is indented by four spaces.
func drawValue(t *rapid.T) string {
	words := rapid.SampledFrom([]string{"yes", "No", "on", "y", "~", "", "null", "012", "0o17", "1_000", "1e3", "0x1F", "1:30", "2026-01-01",
		"a b", "a#b", `a \`, "é", "http://a:1/b", "$(A)", "=", "1.10"})
	line := rapid.Custom(func(t *rapid.T) string {
		return rapid.SampledFrom([]string{"", "", "  ", "\t", "# "}).Draw(t, "start") + words.Draw(t, "word") +
			rapid.SampledFrom([]string{"", "", " "}).Draw(t, "end")
	})
	lines := "      " + strings.Join(rapid.SliceOfN(line, 1, 5).Draw(t, "lines"), "\n      ")
	word := words.Draw(t, "word")

	return rapid.SampledFrom([]string{word, word + " # note", "'" + word + "'", "!!str " + word, "{a: " + word + " }", "[" + word + "]",
		"'a\n" + lines + "'", "a\n" + lines, "|\n" + lines, "|-\n" + lines, "|+\n" + lines, "|2\n" + lines,
		">\n" + lines, ">-\n" + lines, ">+\n" + lines, ">2\n" + lines}).Draw(t, "value")
}

func TestAddingTheAgentKeepsEveryOtherValue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		source := "kind: CassandraDatacenter\nmetadata: {name: dc1}\nown:\n  mapping:\n    key: " + drawValue(t) +
			"\n  list:\n    - " + drawValue(t) + "\n  last: 1\n"
		before, err := kubernetesValues([]byte(source))
		if err != nil {
			return // Kubernetes refuses it too
		}

		m, err := Read([]byte(source))
		if err != nil {
			t.Fatalf("got %v for:\n%s", err, source)
		}
		out, err := must(must(m.WithAgent(testAgent)).Secured()).YAML()
		if err != nil {
			t.Fatalf("got %v for:\n%s", err, source)
		}

		after := must(kubernetesValues(out))
		own := func(documents []any) any { return documents[len(documents)-1].(map[any]any)["own"] }
		if diff := cmp.Diff(own(before), own(after)); diff != "" {
			t.Fatalf("the values differ (-before +after):\n%s\n%s", diff, source)
		}
	})
}

func TestAManifestThatKubernetesReadsOtherwiseIsRefused(t *testing.T) {
	const lateMerge = "kind: CassandraDatacenter\nmetadata: {name: dc1}\na: &a {size: 1}\nspec: {size: 3, <<: *a}\n"
	if _, err := Read([]byte(lateMerge)); err == nil || !strings.Contains(err.Error(), "spec.size") {
		t.Errorf("got %v, want a refusal that names spec.size", err)
	}
}

func TestACopiedPasswordStaysText(t *testing.T) {
	m := secure(strings.Replace(ownDatacenter, `"012345"`, `"yes"`, 1))
	if out := string(must(m.YAML())); strings.Contains(out, "_password: yes") {
		t.Errorf("got a password that Kubernetes reads as true:\n%s", out)
	}
}

func TestTheFilesOwnServiceAccountIsNotWrittenAgain(t *testing.T) {
	m := secure("kind: ServiceAccount\nmetadata: {name: cassandra}\nimagePullSecrets: [{name: registry}]\n---\n" + ownK8ssandra)
	if got := strings.Count(string(must(m.YAML())), "kind: ServiceAccount"); got != 1 {
		t.Errorf("got %d service accounts, want the file's own", got)
	}
}
