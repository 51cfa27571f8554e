package yamledit_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/yamledit"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestOnlyTheKeyChanges(t *testing.T) {
	for name, c := range map[string]struct{ in, value, want string }{
		"with its comments":       {"# a\ns:  # b\n    k: old   # c\n    # d\n    z: 1\n", "new", "# a\ns:  # b\n    k: new   # c\n    # d\n    z: 1\n"},
		"a new key":               {"s:\n    a: [1,\n      2]\n\n# next\nt: 1\n", "new", "s:\n    a: [1,\n      2]\n    k: new\n\n# next\nt: 1\n"},
		"a new section":           {"t: 1", "new", "t: 1\n\ns:\n  k: new\n"},
		"CRLF":                    {"s:\r\n  a: 1 # x\r\nt: 1\r\n", "new", "s:\r\n  a: 1 # x\r\n  k: new\r\nt: 1\r\n"},
		"CRLF and a comment":      {"s:\r\n  k: 1 # x\r\nt: 1\r\n", "new", "s:\r\n  k: new # x\r\nt: 1\r\n"},
		"a byte-order mark":       {"\ufeffs:\n  k: old\n", "new", "\ufeffs:\n  k: new\n"},
		"the last duplicate":      {"s:\n  k: 1\n  k: 2\n", "new", "s:\n  k: 1\n  k: new\n"},
		"an empty value":          {"s:\n  k:\n  z: 1\n", "new", "s:\n  k: new\n  z: 1\n"},
		"a block":                 {"s:\n  k:\n    a: 1\n    b: 2\n  z: 1\n", "{a: 3}", "s:\n  k: {a: 3}\n  z: 1\n"},
		"an alias as value":       {"t: &x 1\ns:\n  k: *x\n", "new", "t: &x 1\ns:\n  k: new\n"},
		"an alias as section":     {"t: &x\n  k: 1\ns: *x\n", "new", "t: &x\n  k: 1\ns:\n  <<: *x\n  k: new\n"},
		"a merged key":            {"t: &x\n  k: 1\ns:\n  <<: *x\n", "new", "t: &x\n  k: 1\ns:\n  <<: *x\n  k: new\n"},
		"the same value":          {"s: {k: 'new'}", "new", "s: {k: 'new'}"},
		"after a closing bracket": {"s:\n  a: [\n    1,\n  ]\n\n# next\nt: 1\n", "new", "s:\n  a: [\n    1,\n  ]\n  k: new\n\n# next\nt: 1\n"},
		"a list over lines":       {"s:\n  k: [\n    1\n  ]\n  z: 1\n", "new", "s:\n  k: new\n  z: 1\n"},
		"after a block of text":   {"s:\n  a: |\n    x\n    y\n", "new", "s:\n  a: |\n    x\n    y\n  k: new\n"},
		"after a list":            {"s:\n  a:\n  - b : 1\n#  c: 2\n", "new", "s:\n  a:\n  - b : 1\n  k: new\n#  c: 2\n"},
		"a document's end":        {"---\nt: 1\n...\n", "new", "---\nt: 1\n\ns:\n  k: new\n...\n"},
		"CR":                      {"s:\r  k: 1\r", "new", "s:\r  k: new\r"},
		"in braces":               {"s: {é: 1, k: 'a, }', z: 1} # c\n", "new", "s: {é: 1, k: new, z: 1} # c\n"},
		"last in braces":          {"s: {\n  k: 1 # c\n}\n", "new", "s: {\n  k: new # c\n}\n"},
		"new in braces":           {"\ufeffs: {z: 1}\n", "new", "\ufeffs: {k: new, z: 1}\n"},
		"removed from braces":     {"s: {k: 1, z: 1}\n", "", "s: {z: 1}\n"},
		"a file in braces":        {"{\"t\": 1}\n", "new", "{s: {k: new}, \"t\": 1}\n"},
		"a removal":               {"s:\n  k: 1\n  z: 1\n", "", "s:\n  z: 1\n"},
		"a '#' in the old one":    {"s:\n  k: \"a # b\"\n", "new", "s:\n  k: new\n"},
	} {
		if got, err := yamledit.Set([]byte(c.in), "s", "k", c.value); err != nil || string(got) != c.want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

func TestAnEditThatWouldDoMoreIsRefused(t *testing.T) {
	for in, why := range map[string]string{
		"s: &x\n  k: 1\nt:\n  <<: *x\n":    "t.k",
		"s:\n  k: &x 1\nt: *x\n":           "give t a wrong value",
		"s: [k]\n":                         "layout is not supported",
		"s:\n  a: |\n    secret\n    more": "cannot edit s.k",
		"s: [secret":                       "not a YAML mapping",
		"s: &x\n  k: *x\n":                 "cannot edit s.k",
	} {
		_, err := yamledit.Set([]byte(in), "s", "k", "new")
		if !fault.HasReason(err, "yaml-not-editable") || !strings.Contains(err.Error(), why) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", in, err)
		}
	}
}
