package policy

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/ext"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// environment declares each variable with its type, so that an unknown name fails when the policy is compiled and not
// during a request.
var environment = sync.OnceValue(func() *cel.Env {
	list := []cel.EnvOption{
		ext.NativeTypes(reflect.TypeFor[Names](), reflect.TypeFor[Subject](), reflect.TypeFor[Key](),
			reflect.TypeFor[Template](), reflect.TypeFor[Node](), reflect.TypeFor[Caller](),
			reflect.TypeFor[Previous](), ext.ParseStructTags(true)),
		cel.Variable("tenant", cel.StringType), cel.Variable("authority", cel.StringType),
		cel.Variable("cluster", cel.StringType), cel.Variable("reason", cel.StringType), cel.Variable("region", cel.StringType),
		cel.Variable("validity", cel.DurationType), cel.Variable("now", cel.TimestampType),
	}
	for name, t := range map[string]string{"names": "Names", "subject": "Subject", "key": "Key", "template": "Template",
		"node": "Node", "caller": "Caller", "previous": "Previous"} {
		list = append(list, cel.Variable(name, cel.ObjectType("policy."+t)))
	}
	env, err := cel.NewEnv(append(list, languageOptions()...)...)
	if err != nil {
		panic(err) // the declarations are constant
	}
	return env
})

// sizeEstimator gives each variable's maximum size, in list items or string bytes. Issuance enforces the same limits on
// each request.
type sizeEstimator struct{}

// EstimateSize implements cost.Estimator.
func (sizeEstimator) EstimateSize(n cost.AstNode) *cost.SizeEstimate {
	path := n.Path()
	if len(path) == 0 {
		return nil
	}
	most := uint64(512)
	switch strings.Join(path, ".") {
	case "names.dns", "names.ips", "names.uris":
		most = certificate.MaxNames
	case "names.dns.@items":
		most = 253 // RFC 1035, 2.3.4
	case "names.ips.@items":
		most = 45
	case "names.uris.@items":
		most = 2048
	case "subject.organization", "subject.organizational_unit", "template.usages":
		most = 12
	case "reason":
		most = 1024
	}
	return &cost.SizeEstimate{Max: most}
}

// EstimateCallCost implements cost.Estimator. It returns nil, so CEL uses its own estimates.
func (sizeEstimator) EstimateCallCost(string, string, *cost.AstNode, []cost.AstNode) *cost.CallEstimate {
	return nil
}

// limitedEnv is the environment in which programs run.
var limitedEnv = sync.OnceValue(func() *cel.Env {
	env, err := withLimits(environment())
	if err != nil {
		panic(err) // the declarations are constant
	}
	return env
})

// compiler compiles the expressions of one policy.
type compiler struct {
	problems *config.Problems
	policy   *Policy
	exists   Exists
	// regexSize is the total size of the regular expressions compiled so far.
	regexSize int
}

// expression is a compiled program, or the error that every evaluation returns instead.
type expression struct {
	program cel.Program
	err     error
}

func (c *compiler) compileExpression(key, text string) *expression {
	checked := c.typeCheck(environment(), "docs/guides/templates.md", key, text)
	if checked == nil {
		return nil
	}
	estimate, err := environment().EstimateCost(checked, sizeEstimator{})
	if err != nil || estimate.Max > MaxCost {
		c.problems.Add(key, fmt.Sprintf("the expression could cost more than %d for a request with many names", MaxCost),
			"look at each name once, not at all names for each")
		return nil
	}
	c.policy.Cost += estimate.Max
	for _, ref := range checked.NativeRep().ReferenceMap() {
		if ref.Name != "" && !slices.Contains(c.policy.facts, ref.Name) {
			c.policy.facts = append(c.policy.facts, ref.Name)
		}
	}
	if c.exists != nil {
		c.checkReferences(key, ast.NavigateAST(checked.NativeRep()))
	}
	program, err := limitedEnv().Program(checked, append(programLimits(), cel.EvalOptions(cel.OptOptimize))...)
	if err != nil && !c.problems.Stored() { // a stored rule over a limit refuses requests, but its policy can still be replaced
		c.problems.Add(key, shortenMessage(err.Error()), `correct the value: durations are like "720h", times like "2030-01-01T00:00:00Z"`)
	}
	return &expression{program, err}
}

// typeCheck parses and checks an expression. On failure it adds a problem and returns nil. guide is the page that lists
// the variables of env.
func (c *compiler) typeCheck(env *cel.Env, guide, key, text string) *cel.Ast {
	wrong := func(message, remedy string) *cel.Ast {
		c.problems.Add(key, message, remedy)
		return nil
	}
	mistake := func(issues *cel.Issues) *cel.Ast {
		e := issues.Errors()[0]
		return wrong(fmt.Sprintf("%s, at %q", shortenMessage(e.Message), excerptAt(text, e.Location)),
			"see "+guide+" for what a rule can name")
	}
	if utf8.RuneCountInString(text) > maxExpression {
		return wrong(fmt.Sprintf("an expression has at most %d characters", maxExpression), "write several rules")
	}
	parsed, issues := env.Parse(text)
	if issues.Err() != nil {
		return mistake(issues)
	}
	if !c.problems.Stored() {
		root := ast.NavigateAST(parsed.NativeRep())
		if why := whyTooComplex(root); why != "" {
			return wrong(why, "write several simpler rules")
		}
		if c.regexSize += regexSize(root); c.regexSize > maxRegex {
			return wrong(fmt.Sprintf("the regular expressions of the policy have more than %d instructions", maxRegex),
				"write + or * in place of counts like {1,1000}, and compare lengths with size()")
		}
	}
	checked, issues := env.Check(parsed)
	if issues.Err() != nil {
		return mistake(issues)
	}
	if !checked.OutputType().IsExactType(types.BoolType) {
		return wrong(fmt.Sprintf("the expression gives %.100s, not true or false", checked.OutputType()), "compare it with something")
	}
	return checked
}

// shortenMessage returns the start of the first line of a CEL message, without the container's name.
func shortenMessage(message string) string {
	line, _, _ := strings.Cut(message, "\n")
	return fmt.Sprintf("%.200s", strings.ReplaceAll(line, " (in container '')", ""))
}

// excerptAt returns up to 40 characters of text, starting at l.
func excerptAt(text string, l common.Location) string {
	lines := strings.Split(text, "\n")
	if l.Line() < 1 || l.Line() > len(lines) {
		return clip.Bytes(text, 40)
	}
	line := []rune(lines[l.Line()-1])
	from := max(0, min(l.Column(), len(line)))
	return string(line[from:min(len(line), from+40)])
}
