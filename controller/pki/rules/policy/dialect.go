package policy

import (
	"context"
	"fmt"
	"slices"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/ext"

	"github.com/cassandra-security-manager/csm/shared/config"
)

// languageOptions returns the functions and parser limits that all expressions share.
func languageOptions() []cel.EnvOption {
	return []cel.EnvOption{ext.Strings(ext.StringsVersion(0)), ext.Sets(), cel.OptionalTypes(),
		cel.ParserExpressionSizeLimit(maxExpression), cel.ParserRecursionLimit(50)}
}

// Dialect is the policy language, with its limits, over a different set of variables.
type Dialect struct {
	env, limited *cel.Env
	guide        string
}

// NewDialect returns a Dialect with these variables. guide is the documentation page that lists them.
func NewDialect(guide string, variables ...cel.EnvOption) (*Dialect, error) {
	env, err := cel.NewEnv(append(languageOptions(), variables...)...)
	if err != nil {
		return nil, err
	}
	limited, err := withLimits(env)
	return &Dialect{env, limited, guide}, err
}

// Condition is a compiled boolean expression.
type Condition struct {
	// Variables lists the names that the expression reads, sorted.
	Variables []string
	program   cel.Program
	trusted   bool
}

// Compile compiles an expression. On failure it adds a problem and returns nil. A trusted expression is one of CSM's
// own. It runs without the limits on cost and memory, which would take most of its time.
func (d *Dialect) Compile(problems *config.Problems, key, text string, trusted bool) *Condition {
	checked := (&compiler{problems: problems}).typeCheck(d.env, d.guide, key, text)
	if checked == nil {
		return nil
	}
	if estimate, err := d.env.EstimateCost(checked, sizeEstimator{}); err != nil || estimate.Max > MaxCost {
		problems.Add(key, fmt.Sprintf("the expression could cost more than %d", MaxCost), "do not nest loops over lists")
		return nil
	}
	options := []cel.ProgramOption{cel.EvalOptions(cel.OptOptimize)}
	if !trusted {
		options = append(options, programLimits()...)
	}
	program, err := d.limited.Program(checked, options...)
	if err != nil {
		problems.Add(key, shortenMessage(err.Error()), `correct the value: durations are like "720h", times like "2030-01-01T00:00:00Z"`)
		return nil
	}
	c := &Condition{program: program, trusted: trusted}
	for _, ref := range checked.NativeRep().ReferenceMap() {
		if ref.Name != "" && !slices.Contains(c.Variables, ref.Name) {
			c.Variables = append(c.Variables, ref.Name)
		}
	}
	slices.Sort(c.Variables)
	return c
}

// Holds evaluates the condition. cost is in the units of CEL, and 0 for a trusted expression.
func (c *Condition) Holds(ctx context.Context, variables cel.Activation) (holds bool, cost uint64, err error) {
	if c.trusted {
		out, _, err := c.program.Eval(variables)
		return err == nil && out.Value() == true, 0, err
	}
	out, details, err := c.program.ContextEval(ctx, variables)
	if spent := details.ActualCost(); spent != nil {
		cost = *spent
	}
	return err == nil && out.Value() == true, cost, err
}
