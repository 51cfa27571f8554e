package hsmapi

import (
	"testing"
	"time"
)

func TestATokenOutOfUseIsAnErrorOnlyIfNoOtherWorks(t *testing.T) {
	for _, c := range []struct {
		states []string
		want   string
	}{
		{[]string{"ready", "locked"}, "warning token-out"},
		{[]string{"failing", "unreachable"}, "error token-out"},
		{[]string{"unreachable"}, "error no-token"},
		{nil, "error no-token"},
		{[]string{"opening"}, ""},
	} {
		var tokens []Token
		for _, state := range c.states {
			tokens = append(tokens, Token{Name: "system/tokens/csm1.a", State: state})
		}
		got := ""
		for _, x := range tokenConditions(tokens, []string{"tenants/default/authorities/prod"}, time.Time{}) {
			got += x.Severity + " " + x.Type
		}
		if got != c.want {
			t.Errorf("%v: %q, want %q", c.states, got, c.want)
		}
	}
}
