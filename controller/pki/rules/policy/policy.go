// Package policy decides by rules in CEL whether a certificate may be issued. It owns the language: which facts a rule can name, and what a
// rule may cost.
//
// A policy is compiled once, and refused then when a rule has a mistake, names a fact that does not exist, gives no
// truth value or could cost too much. Its invariant: a decision is a function of the policy and the Input alone, so
// that the signer, a dry run and a test say the same. A rule that cannot be evaluated, or that exceeds a limit on cost
// or memory (limits.go), refuses.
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

// MaxRules is the most rules of one policy.
const MaxRules = 50

// maxMessage bounds the message and the remedy of a rule, in characters.
const maxMessage = 300

// Document is a policy as people write it, in YAML.
type Document struct {
	Description string `yaml:"description"`
	Rules       []Rule `yaml:"rules"`
}

// Rule requires or denies something. It has one of Require and Deny; When limits what it looks at.
type Rule struct {
	Name    string `yaml:"name"`
	When    string `yaml:"when"`
	Require string `yaml:"require"`
	Deny    string `yaml:"deny"`
	// Message says to people what is not allowed, Remedy what to do.
	Message string `yaml:"message"`
	Remedy  string `yaml:"remedy"`
}

// Policy is a compiled document. It is safe for concurrent use.
type Policy struct {
	Name        string
	Version     uint32
	Description string
	// Cost is the most that an evaluation can cost, in the units of CEL.
	Cost  uint64
	rules []rule
	facts []string
}

type rule struct {
	Rule
	when, check *expression
	// violated is what check gives when the rule refuses: false for require.
	violated bool
}

// Compile reads a policy that is about to be set. With exists it also refuses comparisons with values that do not exist.
// The error is that of ctx, or a fault of code Invalid that names the line of each mistake.
func Compile(ctx context.Context, name string, version uint32, text string, exists Exists) (*Policy, error) {
	return compile(ctx, config.Text[located], name, version, text, exists)
}

// CompileStored reads a policy that a release has accepted. It leaves out the checks that are newer than policies themselves.
func CompileStored(ctx context.Context, name string, version uint32, text string) (*Policy, error) {
	return compile(ctx, config.Stored[located], name, version, text, nil)
}

// located is a document with the lines of its keys.
type located struct {
	Document `yaml:",inline"`
	problems *config.Problems
}

// Check implements config.Checker.
func (d *located) Check(p *config.Problems) { d.problems = p }

type reader func(name string, text []byte) (located, error)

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

// compileRules adds mistakes to the problems. Its error is that of ctx.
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
		if !r.wellFormed(key, rules[:i], p) {
			continue
		}
		out := rule{Rule: r, violated: r.Deny != ""}
		if r.When != "" {
			out.when = c.compile(key+".when", r.When)
		}
		if r.Deny != "" {
			out.check = c.compile(key+".deny", r.Deny)
		} else {
			out.check = c.compile(key+".require", r.Require)
		}
		c.policy.rules = append(c.policy.rules, out)
	}
	if c.policy.Cost > MaxCost {
		p.Add("rules", fmt.Sprintf("the rules together could cost %d, of at most %d", c.policy.Cost, MaxCost),
			"look at fewer names within one another")
	}
	return nil
}

func (r Rule) wellFormed(key string, before []Rule, p *config.Problems) bool {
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

// Uses reports whether a rule names a fact ("previous"), so that costly ones are only read for policies that need them.
func (p *Policy) Uses(fact string) bool { return slices.Contains(p.facts, fact) }

// Rules are the rules as they are written.
func (p *Policy) Rules() []Rule {
	out := make([]Rule, len(p.rules))
	for i, r := range p.rules {
		out[i] = r.Rule
	}
	return out
}
