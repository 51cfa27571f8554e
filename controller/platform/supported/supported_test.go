package supported

import (
	"strings"
	"testing"
)

func TestOnlyAKnownReleaseIsTooOld(t *testing.T) {
	for versions, want := range map[string]bool{
		"v1.1.0 1.1.0 v1.1.9 v1.0.0-rc1 v0.5.0 v1.1.0-dirty":                 true,
		"92579f9 0548a253 9231b420-dirty v0.0.0-20260101000000-4859acb8e8a6": true,
		"v1.2.0 1.2.0 v1.2.0-rc1 v1.2.0-dirty v1.3.0 v1.10.0 v2.0.0":         false,
		"dev 3e461f37 1c9565d2-dirty 0548a2 0548a254 0123456 v1":             false,
		"v0.0.0-20270101000000-3e461f370000":                                 false,
	} {
		for version := range strings.FieldsSeq(versions) {
			if got := IsTooOld(version); got != want {
				t.Errorf("IsTooOld(%q): got %t, want %t", version, got, want)
			}
		}
	}
	if IsTooOld("") {
		t.Error("a program without a version is too old")
	}
}
