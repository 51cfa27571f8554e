package systemcli

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// hsmToken is an HSM token as its controller sees it.
type hsmToken struct {
	Name, State, Problem string
	StateTime            time.Time
}

// tokensOf lists the tokens of all controllers. It is nil when they are not known: a controller that is older than csm cannot say.
func tokensOf(s *cli.Session) ([]hsmToken, error) {
	all, _, _, err := cli.List[hsmToken](s, "system/tokens", nil, 0)
	switch {
	case fault.Is(err, fault.NotFound):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return append([]hsmToken{}, all...), nil
}

// tokenRule looks at the HSMs that hold keys of CAs. It gives a token time to open, and leaves a controller that does not answer to other rules.
func tokenRule(f facts, _ limits) (out []finding) {
	sev := critical
	if slices.ContainsFunc(f.tokens, func(t hsmToken) bool { return t.State == "ready" || t.State == "opening" }) {
		sev = warning
	}
	for _, t := range f.tokens {
		name, next := resource.Last(t.Name), "csm hsm list"
		switch t.State {
		case "locked":
			next = "csm hsm activate " + name + "   # after you corrected the PIN"
		case "failing":
		default:
			continue
		}
		out = append(out, found(sev, "token-out", name, next, fmt.Sprintf("the HSM token is out of use, %s since %s: %s", t.State, ui.Ago(f.now, t.StateTime), t.Problem)).book("hsm-token-lost"))
	}
	return out
}

// noTokenRule finds authorities whose keys are in HSMs that no controller has any more.
func noTokenRule(f facts, _ limits) (out []finding) {
	if f.tokens == nil || slices.ContainsFunc(f.tokens, func(t hsmToken) bool { return t.State != "unreachable" }) {
		return nil
	}
	for _, a := range f.authorities {
		if a.KeyProtection == "hsm" {
			out = append(out, found(critical, "no-token", cli.Short(a.Name), "csm hsm list", "the keys of this authority are in HSMs, and no controller reports one: it signs nothing").book("hsm-token-lost"))
		}
	}
	return out
}
