// Package policy uses rules written in CEL to decide whether a certificate may be issued. It defines which facts a rule
// can read, and what a rule may cost.
// A policy is compiled once. Compilation fails if a rule has a mistake, reads an unknown fact, is not boolean or could
// cost too much. A decision depends only on the policy and the Input, so the signer, a dry run and a test always agree.
// A rule that cannot be evaluated, or that exceeds a limit on cost or memory (limits.go), refuses the certificate.
package policy

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// MaxRules is the maximum number of rules in one policy.
const MaxRules = 50

// maxMessage limits the message and the remedy of a rule, in characters.
const maxMessage = 300

// Document is the YAML form of a policy.
type Document struct {
	Description string `yaml:"description"`
	Rules       []Rule `yaml:"rules"`
}

// Rule is one condition of a policy. Exactly one of Require and Deny is set. If When is set, the rule applies only
// where it is true.
type Rule struct {
	Name    string `yaml:"name"`
	When    string `yaml:"when"`
	Require string `yaml:"require"`
	Deny    string `yaml:"deny"`
	// Message tells the requester what is not allowed, and Remedy what to do.
	Message string `yaml:"message"`
	Remedy  string `yaml:"remedy"`
}

// Policy is a compiled document. It is safe for concurrent use.
type Policy struct {
	Name        string
	Version     uint32
	Description string
	// Cost is the estimated maximum cost of an evaluation, in CEL's units.
	Cost  uint64
	rules []rule
	facts []string
}

type rule struct {
	Rule
	when, check *expression
	// violated is the result of check that refuses: true for deny, false for require.
	violated bool
}

// Compile compiles a policy that is about to be set. If exists is not nil, it also refuses comparisons with values that
// do not exist. The error is either ctx's, or a fault of code Invalid that names the line of each mistake.
func Compile(ctx context.Context, name string, version uint32, text string, exists Exists) (*Policy, error) {
	return compile(ctx, config.Text[parsedDocument], name, version, text, exists)
}

// CompileStored compiles a stored policy. It skips the checks that only a new policy must pass.
func CompileStored(ctx context.Context, name string, version uint32, text string) (*Policy, error) {
	return compile(ctx, config.Stored[parsedDocument], name, version, text, nil)
}

// parsedDocument is a Document with the Problems that know the line of each key.
type parsedDocument struct {
	Document `yaml:",inline"`
	problems *config.Problems
}

// Check implements config.Checker.
func (d *parsedDocument) Check(p *config.Problems) { d.problems = p }

type reader func(name string, text []byte) (parsedDocument, error)

func compile(ctx context.Context, read reader, name string, version uint32, text string, exists Exists) (*Policy, error) {
	d, err := read(name, []byte(text))
	out := &Policy{Name: name, Version: version, Description: d.Description}
	if err == nil {
		c := compiler{problems: d.problems, policy: out, exists: exists}
		if err := c.compileRules(ctx, d.Rules); err != nil {
			return nil, fault.From(err)
		}
		err = d.problems.Err()
	}
	if err != nil {
		f := *fault.From(err)
		f.Reason = "bad-policy"
		return nil, &f
	}
	return out, nil
}

// compileRules adds mistakes to c.problems. It returns an error only if ctx is done.
func (c *compiler) compileRules(ctx context.Context, rules []Rule) error {
	p := c.problems
	if rules == nil && !p.Stored() {
		p.Add("rules", "the policy has no list of rules", "write the rules; to switch the policy off, write 'rules: []'")
	}
	if len(rules) > MaxRules {
		p.Add("rules", fmt.Sprintf("a policy has at most %d rules", MaxRules), "write a second policy")
		return nil
	}
	for i, r := range rules {
		if err := ctx.Err(); err != nil {
			return err
		}
		key := fmt.Sprintf("rules[%d]", i)
		if !r.checkForm(key, rules[:i], p) {
			continue
		}
		out := rule{Rule: r, violated: r.Deny != ""}
		if r.When != "" {
			out.when = c.compileExpression(key+".when", r.When)
		}
		if r.Deny != "" {
			out.check = c.compileExpression(key+".deny", r.Deny)
		} else {
			out.check = c.compileExpression(key+".require", r.Require)
		}
		c.policy.rules = append(c.policy.rules, out)
	}
	if c.policy.Cost > MaxCost {
		p.Add("rules", fmt.Sprintf("the rules together could cost %d, of at most %d", c.policy.Cost, MaxCost),
			"look at fewer names within one another")
	}
	return nil
}

func (r Rule) checkForm(key string, before []Rule, p *config.Problems) bool {
	switch {
	case r.Name == "" || len(r.Name) > 63 ||
		strings.ContainsFunc(r.Name, func(c rune) bool { return (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' }):
		p.Add(key+".name", "a rule needs a name of at most 63 lower-case letters, digits and dashes", "write 'name: corporate-names'")
	case slices.ContainsFunc(before, func(b Rule) bool { return b.Name == r.Name }):
		p.Add(key+".name", fmt.Sprintf("two rules have the name %s", r.Name), "rename one")
	case r.Message == "" || utf8.RuneCountInString(r.Message) > maxMessage:
		p.Add(key+".message", fmt.Sprintf("a rule needs a message of at most %d characters", maxMessage),
			"write 'message: DNS names must end in .example'")
	case utf8.RuneCountInString(r.Remedy) > maxMessage:
		p.Add(key+".remedy", fmt.Sprintf("a remedy has at most %d characters", maxMessage), "shorten it")
	case (r.Require == "") == (r.Deny == ""):
		p.Add(key, "a rule has either 'require' or 'deny'", "'require' refuses when the expression is false, 'deny' when it is true")
	default:
		return true
	}
	return false
}

// Uses reports whether any rule reads a variable, such as "previous". Callers load costly facts only for policies that
// need them.
func (p *Policy) Uses(fact string) bool { return slices.Contains(p.facts, fact) }

// Rules returns the rules in their source form.
func (p *Policy) Rules() []Rule {
	out := make([]Rule, len(p.rules))
	for i, r := range p.rules {
		out[i] = r.Rule
	}
	return out
}
