package auditcli

import (
	"strings"
	"testing"
)

func TestACellIsNeverAFormula(t *testing.T) {
	for cell, want := range map[string]string{
		"=1+1": "'=1+1", "+1": "'+1", "-1": "'-1", "@SUM(A1)": "'@SUM(A1)", "  =1": "'  =1", `a;"=1`: `a;'"=1`, "＝1": "'＝1",
		"a=b": "a=b", "": "", "prod-eu; done": "prod-eu; done",
	} {
		if got := textCell(cell); got != want {
			t.Errorf("%q becomes %q, want %q", cell, got, want)
		}
	}
	if got := textCell("a\r\n=1\x1b[2J"); strings.ContainsAny(got, "\r\n\x1b") {
		t.Errorf("%q", got)
	}
}
