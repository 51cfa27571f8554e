package policy

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// crowded is a request with as many names as a certificate can have.
func crowded() *Input {
	in := &Input{Reason: strings.Repeat("a", 1024), Template: Template{Usages: []string{"serverAuth"}},
		Subject: Subject{CommonName: "b.corp.example"}}
	for i := range certificate.MaxNames {
		in.Names.DNS = append(in.Names.DNS, fmt.Sprintf("%s%d.corp.example", strings.Repeat("a", 60), i))
		in.Names.URIs = append(in.Names.URIs, fmt.Sprintf("https://corp.example/%s%d", strings.Repeat("a", 150), i))
	}
	return in
}

func TestAnExpressionThatIsTooHardToCompileIsRefused(t *testing.T) {
	for expression, want := range map[string]string{
		"[1]" + strings.Repeat(".map(a, {a: a})", 20) + ".size() > 0":                             "computed key",
		"[1]" + strings.Repeat(".map(a, [{}].map(m, m[a] == a ? m : m)[0])", 20) + ".size() > 0":  "computed key",
		"[1]" + strings.Repeat(".map(a, [[[[[[[[a]]]]]]]])", 20) + ".size() > 0":                  "nests or chains",
		strings.Repeat(`"".matches("`+strings.Repeat("a{1000}", 5)+`") || `, 5) + `reason == "a"`: "instructions",
	} {
		if _, err := Compile(t.Context(), "p", 1, with(expression), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60s: %v", expression, err)
		}
	}
}

func TestARuleThatExceedsALimitRefusesTheRequest(t *testing.T) {
	grow := `.replace("", "` + strings.Repeat("a", 1300) + `")`
	large := `reason.replace("a", "` + strings.Repeat("a", 90) + `")`
	fan := "[1]" + strings.Repeat(".map(a, [a, a, a, a, a, a, a, a, a, a])", 6)
	for expression, want := range map[string]string{
		"reason" + grow + grow + grow + ".size() > 0":                      "replace is given too much text",
		`reason.split("").join(` + large + `).size() > 0`:                  "join is given too much text",
		large + ".indexOf(" + large + ") >= 0":                             "cost limit",
		`names.dns.map(n, ` + large + `).size() > 0`:                       "memory limit",
		fan + ".size() > 0":                                                "memory limit",
		"names.dns.all(n, " + large + ".lowerAscii().trim().size() > 0)":   "cost limit",
		`["` + strings.Repeat("x{1000}", 30) + `"].all(p, "a".matches(p))`: "exceeds",
		`"a".matches("` + strings.Repeat("x{1000}", 30) + `")`:             "exceeds",
	} {
		p, err := CompileStored(t.Context(), "p", 1, with(expression))
		if err != nil {
			t.Errorf("%.60s: %v", expression, err)
			continue
		}
		if v, refused := p.Check(t.Context(), crowded()); !refused || !strings.Contains(v.Message, want) || len(v.Message) > 300 {
			t.Errorf("%.60s: %+v", expression, v)
		}
	}
}

func TestOrdinaryRulesStayWithinTheLimits(t *testing.T) {
	for _, expression := range []string{
		`names.dns.all(n, n.lowerAscii().endsWith(".corp.example") && n.indexOf("..") < 0 && n.lastIndexOf(".") > 0)`,
		`names.dns.all(n, n.matches("^[a-z0-9-]{1,63}([.][a-z0-9-]{1,63}){1,10}$"))`,
		`names.uris.filter(u, u.startsWith("https:")).map(u, u.size()).all(n, n < 200)`,
		`(names.dns + names.ips + names.uris + subject.organization + template.usages + ["a"] + ["b"]).size() > 100`,
		`names.uris.join(",").size() > 0 && names.dns.join().size() > 0 && "a-b-c".replace("-", "", 1) == "ab-c"`,
		`{"prod": ["a"], "test": ["b"]}.exists(k, k == "prod") && sets.contains(template.usages, ["serverAuth"])`,
	} {
		if v, refused := compiled(t, expression).Check(t.Context(), crowded()); refused {
			t.Errorf("%s: %+v", expression, v)
		}
	}
}

func TestWorkEndsWhenTheCallerLeaves(t *testing.T) {
	p := compiled(t, `names.dns.all(n, n != "")`)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Compile(ctx, "p", 1, with("true"), nil); !errors.Is(err, context.Canceled) {
		t.Errorf("compiling: %v", err)
	}
	if v, refused := p.Check(ctx, crowded()); !refused || !strings.Contains(v.Message, "canceled") {
		t.Errorf("evaluating: %+v", v)
	}
	if _, _, err := p.rules[0].check.program.ContextEval(ctx, activation{crowded()}); !errors.Is(err, context.Canceled) {
		t.Errorf("within a loop: %v", err)
	}
}
