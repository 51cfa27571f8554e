package username

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

func TestEveryNameHasAValidIDOfItsOwn(t *testing.T) {
	seen := map[string]string{}
	for _, source := range []string{Local, "corp"} {
		for _, name := range []string{"ada", "ada@example.org", "O'Brien, Seán", "Jürgen", "Jörgen", "山田", "*)(uid=*",
			strings.Repeat("a", MaxLength), ID("corp", "ada"), ID(Local, "Jürgen")} {
			id := ID(source, name)
			if err := resource.CheckID("user", id); err != nil || Check(source, name) != nil || seen[id] != "" {
				t.Errorf("%s/%s has the ID %s, as has %q: %v", source, name, id, seen[id], err)
			}
			seen[id] = source + "/" + name
		}
	}
	if ID(Local, " Ada ") != "ada" || ID(Local, "JU\u0308RGEN") != ID(Local, "j\u00fcrgen") {
		t.Error("case, spaces or the encoding of an umlaut change the ID")
	}
}

func TestUnusableNamesAreRefused(t *testing.T) {
	for _, name := range []string{"", "corp/ada", "a\nb", "ada\u202e", "a\u200bda", "\xff", strings.Repeat("a", MaxLength+1)} {
		if Check(Local, name) == nil {
			t.Errorf("%q was accepted", name)
		}
	}
}
