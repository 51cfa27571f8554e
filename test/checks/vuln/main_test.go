package main

import (
	"strings"
	"testing"
)

func TestOnlyImportedPackagesOfOtherModulesFail(t *testing.T) {
	for _, c := range []struct {
		trace, want string
		fails       bool
	}{
		{`{"module": "stdlib", "package": "net/http"}`, "GO-1 in net/http: build with Go 1.26.9 or newer", false},
		{`{"module": "example.org/m"}`, "no vulnerable package", false},
		{`{"module": "example.org/m", "package": "example.org/m/p"}`, "go get example.org/m@v1.26.9", true},
	} {
		scan := `{"config": {}} {"finding": {"osv": "GO-1", "fixed_version": "v1.26.9", "trace": [` + c.trace + `]}}`
		var out strings.Builder
		err := report(&out, strings.NewReader(scan))
		if (err != nil) != c.fails || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: error %v, output %q", c.trace, err, out.String())
		}
	}
}
