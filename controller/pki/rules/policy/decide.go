package policy

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Check is one link of the chain that decides. It is pure.
type Check func(*Input) (v Verdict, violated bool)

// Verdict says why a certificate is refused. People, the log and dry runs are told the same.
type Verdict struct {
	// Reason is a stable word for machines.
	Reason string
	// Policy, Version and Rule are set where a policy decided.
	Policy  string
	Version uint32
	Rule    string
	// Message and Remedy are for people.
	Message, Remedy string
}

// Refused is the reason of what a policy refuses.
const Refused = "policy-refused"

// Decide asks the checks in order; the first that is violated decides.
func Decide(in *Input, chain []Check) (Verdict, bool) {
	for _, c := range chain {
		if v, violated := c(in); violated {
			return v, true
		}
	}
	return Verdict{}, false
}

// Err is the verdict as a fault.
func (v Verdict) Err() error {
	f := fault.New(fault.Refused, v.Reason, "%s", v.Message)
	if v.Remedy != "" {
		f = f.Do("%s", v.Remedy)
	}
	return f
}

// Check asks the rules in order. When ctx ends, the rule at hand refuses; the caller must then report the error of ctx instead.
//
// A rule that looks at names must hold both without and with a common name that clients take for a host. One evaluation with
// it would let the common name satisfy a rule that requires a DNS name.
func (p *Policy) Check(ctx context.Context, in *Input) (Verdict, bool) {
	var e evaluation
	v, violated := p.firstViolated(ctx, &e, in, "")
	if violated || !p.Uses("names") {
		return v, violated
	}
	if host := in.withCommonName(); host != nil {
		return p.firstViolated(ctx, &e, host, fmt.Sprintf("; clients take the common name %q for a host name", in.Subject.CommonName))
	}
	return v, false
}

func (p *Policy) firstViolated(ctx context.Context, e *evaluation, in *Input, note string) (Verdict, bool) {
	for _, r := range p.rules {
		violated, err := e.violates(ctx, r, in)
		message := r.Message
		if err != nil {
			message = "the rule could not be evaluated: " + tidy(err.Error())
		} else if !violated {
			continue
		}
		return Verdict{Reason: Refused, Policy: p.Name, Version: p.Version, Rule: r.Name,
			Message: fmt.Sprintf("%s (policy %s, rule %s)%s", message, p.Name, r.Name, note),
			Remedy:  cmp.Or(r.Remedy, "see the rule with `csm policy get "+p.Name+"`")}, true
	}
	return Verdict{}, false
}

// evaluation counts what one policy costs for one request.
type evaluation struct{ spent uint64 }

func (e *evaluation) violates(ctx context.Context, r rule, in *Input) (bool, error) {
	if r.when != nil {
		if applies, err := e.truth(ctx, r.when, in); err != nil || !applies {
			return false, err
		}
	}
	got, err := e.truth(ctx, r.check, in)
	return got == r.violated, err
}

func (e *evaluation) truth(ctx context.Context, x *expression, in *Input) (bool, error) {
	if err := cmp.Or(x.err, ctx.Err()); err != nil {
		return false, err
	}
	out, details, err := x.program.ContextEval(ctx, variables{in})
	if err != nil {
		return false, err
	}
	if e.spent += *details.ActualCost(); e.spent > maxSpent {
		return false, fmt.Errorf("the policy costs more than %d for this request", maxSpent)
	}
	b, ok := out.Value().(bool)
	if !ok {
		return false, fmt.Errorf("it gave %s", out.Type().TypeName())
	}
	return b, nil
}
