package policy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/functions"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// Limits on compiling. CEL cannot interrupt its type checker, so the shape of an expression is checked first.
const (
	// MaxCost limits the estimated cost of all rules of a policy for the largest request, in CEL's units.
	MaxCost = 100_000
	// maxExpression limits the length of an expression, in characters.
	maxExpression = 4 << 10
	// maxOpenMaps limits the maps in an expression whose key type is inferred. Each can double the size of a type.
	maxOpenMaps = 4
	// maxNesting limits how deeply loops, lists and maps nest. The type checker takes cubic time in that depth.
	maxNesting = 24
	// maxRegex limits the total instructions of a policy's regular expressions. a{1000} has a thousand.
	maxRegex = 20_000
)

// Limits on evaluation. MaxCost alone is not enough, because its estimate counts each string function as 1.
const (
	// maxSpent limits the actual cost of one policy for one request, in CEL's units.
	maxSpent = 10 * MaxCost
	// maxValue limits each value that an expression creates, in bytes. CEL counts a list item as at least 10.
	maxValue = 100_000
	// maxSearch limits the characters that one indexOf may compare.
	maxSearch = 10_000_000
)

// Timeout is how long a caller should allow for compiling a policy, or for evaluating all policies for a request. Only
// an overloaded controller reaches it, so a timeout is not a verdict.
const Timeout = 10 * time.Second

// whyTooComplex returns the reason why a parsed expression must not be compiled, or "".
func whyTooComplex(root ast.NavigableExpr) string {
	open := ast.MatchDescendants(root, func(e ast.NavigableExpr) bool {
		if e.Kind() != ast.MapKind {
			return false
		}
		return e.AsMap().Size() == 0 || e.AsMap().Entries()[0].AsMapEntry().Key().Kind() != ast.LiteralKind
	})
	if len(open) > maxOpenMaps {
		return fmt.Sprintf("the expression has more than %d maps that are empty or have a computed key", maxOpenMaps)
	}
	if nestingDepth(root) > maxNesting {
		return fmt.Sprintf("the expression nests or chains more than %d loops, lists and maps", maxNesting)
	}
	return ""
}

// nestingDepth returns an upper bound on the depth of the types in an expression. A loop passes the type of its range
// to its body, so their depths add up.
func nestingDepth(e ast.NavigableExpr) int {
	deepest, sum := 0, 0
	for _, c := range e.Children() {
		n := nestingDepth(c)
		deepest, sum = max(deepest, n), sum+n
	}
	switch e.Kind() {
	case ast.ComprehensionKind:
		return sum + 1
	case ast.ListKind, ast.MapKind:
		return deepest + 1
	case ast.CallKind:
		if name := e.AsCall().FunctionName(); name == "of" || name == "ofNonZeroValue" || name == "type" {
			return deepest + 1
		}
	}
	return deepest
}

// regexSize counts the instructions of the literal regular expressions in an expression.
func regexSize(root ast.NavigableExpr) (sum int) {
	for _, call := range ast.MatchDescendants(root, ast.FunctionMatcher(overloads.Matches)) {
		if args := call.AsCall().Args(); len(args) > 0 {
			if pattern, ok := stringLiteral(args[len(args)-1]); ok {
				n, _ := types.RegexProgramSize(pattern) // compiling reports a bad pattern
				sum += n
			}
		}
	}
	return sum
}

func stringLiteral(e ast.Expr) (string, bool) {
	if e.Kind() != ast.LiteralKind {
		return "", false
	}
	s, ok := e.AsLiteral().(types.String)
	return string(s), ok
}

func programLimits() []cel.ProgramOption {
	calculator := types.NewSizeCalculator(types.SizeCalculatorMaxDepth(maxNesting))
	return []cel.ProgramOption{
		cel.InterruptCheckFrequency(1),
		cel.CostTracking(stringCosts{}), cel.CostLimit(maxSpent),
		cel.MemoryTracking(types.MemoryTrackerSizeCalculator(calculator)), cel.MemoryLimit(maxValue / 10),
	}
}

// stringCosts charges string functions by the bytes that they read and write.
type stringCosts struct{}

// CallCost implements cost.ActualCostEstimator.
func (stringCosts) CallCost(function, _ string, args []ref.Val, result ref.Val) *uint64 {
	var bytes int
	switch function {
	case "indexOf", "lastIndexOf":
		bytes = length(args[0]) * max(length(args[1]), 1)
	case "charAt", "join", "lowerAscii", "replace", "split", "substring", "trim", "upperAscii":
		bytes = length(args[0]) + length(result)
	default:
		return nil
	}
	cost := uint64(1 + bytes/10)
	return &cost
}

// length returns the number of bytes in a string, or of items in a list.
func length(v ref.Val) int {
	switch v := v.(type) {
	case types.String:
		return len(v)
	case traits.Lister:
		n, _ := v.Size().(types.Int)
		return int(n)
	}
	return 0
}

// guards maps a function to a test of whether a call stays within the limits. CEL checks its own limits only after a
// call, and one call of these functions can take gigabytes or minutes.
var guards = map[string]func(args []ref.Val) bool{
	"replace": func(args []ref.Val) bool {
		text, old := string(args[0].(types.String)), string(args[1].(types.String))
		matches := strings.Count(text, old)
		if len(args) == 4 && args[3].(types.Int) >= 0 {
			matches = min(matches, int(args[3].(types.Int)))
		}
		return len(text)+matches*(length(args[2])-len(old)) <= maxValue
	},
	"join":        func(args []ref.Val) bool { return len(args) == 1 || length(args[0])*length(args[1]) <= maxValue },
	"indexOf":     searchFits,
	"lastIndexOf": searchFits,
}

func searchFits(args []ref.Val) bool { return length(args[0])*length(args[1]) <= maxSearch }

// withLimits returns a copy of env that runs the guards before their functions.
func withLimits(env *cel.Env) (*cel.Env, error) {
	options := []cel.EnvOption{cel.RegexProgramSizeLimit(maxRegex)}
	for name, fits := range guards {
		function := env.Functions()[name]
		bindings, err := function.Bindings()
		if err != nil {
			return nil, err
		}
		for _, o := range function.OverloadDecls() {
			call := bindings[slices.IndexFunc(bindings, func(b *functions.Overload) bool { return b.Operator == o.ID() })]
			guarded := func(args ...ref.Val) ref.Val {
				switch {
				case !fits(args):
					return types.NewErr("%s is given too much text", name)
				case call.Unary != nil:
					return call.Unary(args[0])
				case call.Binary != nil:
					return call.Binary(args[0], args[1])
				}
				return call.Function(args...)
			}
			overload := cel.MemberOverload(o.ID(), o.ArgTypes(), o.ResultType(), cel.FunctionBinding(guarded))
			options = append(options, cel.Function(name, overload))
		}
	}
	return env.Extend(options...)
}
