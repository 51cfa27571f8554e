package snakeyaml

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func parse(t *testing.T, text string) *Mapping {
	t.Helper()
	m, err := Parse("cassandra.yaml", []byte(text))
	if err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	return m
}

func TestWhichValueOfASectionCassandraTakes(t *testing.T) {
	t.Parallel()
	const anchors = "x: &x {a: x, b: x}\ny: &y {a: y}\nz: &z {<<: *x, a: z}\n"
	for text, want := range map[string]string{
		"s: {a: 1, a: 2}":               "2 -",
		"s: {a: 1, b: 1}\ns: {a: 2}":    "2 -",
		"s: {a: 1, b: 1}\ns.a: 2":       "2 1",
		"s.a: 2\ns.b: 3":                "2 3",
		"s.a: 2\ns: {b: 1}":             "- 1",
		"s.a: 2\ns: {b: 1}\ns.a: 3":     "3 1",
		"s: *x":                         "x x",
		"s: *x\nx.a: 2":                 "x x",
		"s: {a: 1, <<: *x}":             "1 x",
		"s: {<<: *x, a: 1}":             "1 x",
		"s: {<<: *x, a: ~}":             "- x",
		"s: {<<: [*y, *x]}":             "y x",
		"s: {<<: [*z, *y]}":             "z x",
		"s: &s {<<: *s, a: 1}":          "1 -",
		"s: {'<<': *x}":                 "- -",
		"s: {a: 0012, b: 1e3}":          "0012 1e3",
		"s: {a: [1], b: !!binary YQ==}": "- -",
		"s:":                            "- -",
	} {
		s := AsMapping(parse(t, anchors+text).Get("s"))
		if got := s.Text("a", "-") + " " + s.Text("b", "-"); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestADuplicateNamesBothLines(t *testing.T) {
	t.Parallel()
	m := parse(t, "# comment\na: 1\nb: 1\na: 2\n")
	if !slices.Equal(m.Duplicates, []Duplicate{{"a", 2, 4}}) || !slices.Equal(m.Keys, []string{"a", "b"}) || m.LineOf("a") != 4 ||
		m.LineOf("absent") != 2 {
		t.Errorf("%+v", m)
	}
}

func TestAFileThatCassandraRefusesIsRefused(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"# only a comment\n": "is empty",
		"a: 1\n---\nb: 2":    "more than one document",
		"- a":                "not a mapping",
		"[a]: 1":             "not a mapping",
		"<<: text":           "not a mapping",
		"a: 1\nb: c: d":      "cassandra.yaml:2",
	} {
		if _, err := Parse("cassandra.yaml", []byte(text)); !fault.HasReason(err, "bad-yaml") || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestBooleansFollowYAML11(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"a: true": "true", "a: Yes": "true", "a: 'ON'": "true", "b: false": "true",
		"a: FALSE": "false", "a: no": "false", `a: "off"`: "false",
		"a:": "refused", "a: y": "refused", "a: 1": "refused", "a: [true]": "refused",
	} {
		got := "refused"
		if value, ok := parse(t, text).Boolean("a", true); ok {
			got = fmt.Sprint(value)
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestIntegersFollowYAML11(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int64{"0": 0, "9042": 9042, "+9_042": 9042, "-1": -1, "0x2352": 9042, "0b101": 5, "07000": 3584,
		"2:30:42": 9042, "2147483647": 1<<31 - 1} {
		if got, ok := Integer(text); !ok || got != want {
			t.Errorf("%s: got %d, %t; want %d", text, got, ok, want)
		}
	}
	for _, text := range []string{"", "09042", "0o17", "9042.0", "--1", "1:", "2147483648", "1:0:0:0:0:0:0:0:0:0:0:0:0"} {
		if got, ok := Integer(text); ok {
			t.Errorf("%q is read as %d", text, got)
		}
	}
}

func TestAListIsASequenceOfScalars(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"a: [&x one, *x, 2]": "[one one 2] true", "b: 1": "[] true", "a: one": "[] false", "a: [one, [two]]": "[] false",
	} {
		if got := fmt.Sprint(parse(t, text).List("a")); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestAClassHasThreeForms(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"a: Name":                                  "Name true false",
		"a: {class_name: Name, parameters: {}}":    "Name true true",
		"a:\n- class_name: Name\n  parameters: {}": "Name true true",
		"b: Name":             " true false",
		"a: {parameters: {}}": " false true",
		"a: []":               " false false",
	} {
		name, options, ok := parse(t, text).Class("a")
		if got := fmt.Sprintf("%s %t %t", name, ok, options.Has("parameters")); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
