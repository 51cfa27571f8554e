// Package catalog holds the compliance rules and profiles as data: the built-in ones in the folder builtin, and the parser
// for a tenant's own. Both have the same form. Rules are CEL with the limits of package policy.
package catalog

import (
	"embed"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Limits of a tenant's profile. Texts are in bytes.
const (
	maxDocument       = 32 << 10
	maxRules          = 25
	maxControls       = 100
	maxRulesOfControl = 12
	maxTitle          = 160
	maxNote           = 400
)

// Profile maps the controls of a standard to rules.
type Profile struct {
	Title string `yaml:"title"`
	// Note says what the profile does not cover.
	Note     string    `yaml:"note"`
	Rules    []Rule    `yaml:"rules"`
	Controls []Control `yaml:"controls"`

	id, document string
	problems     *config.Problems
}

// Control is one numbered requirement of a standard.
type Control struct {
	ID    string   `yaml:"id"`
	Title string   `yaml:"title"`
	Rules []string `yaml:"rules"`
	// Manual says what CSM cannot know. The control is then met only with an attestation.
	Manual string `yaml:"manual"`
}

// ID returns the last segment of the profile's name.
func (p *Profile) ID() string { return p.id }

// Document returns the profile as it was written.
func (p *Profile) Document() string { return p.document }

// Decide returns the results of the profile's controls, from the rules of a and without attestations.
func (p *Profile) Decide(a *verdict.Assessment) verdict.ProfileResult {
	out := verdict.ProfileResult{ID: p.ID(), Title: p.Title, Note: p.Note}
	for _, c := range p.Controls {
		out.Controls = append(out.Controls,
			verdict.ControlResult{ID: c.ID, Title: c.Title, Rules: append([]string{}, c.Rules...), Manual: c.Manual})
	}

	out.Decide(a, nil, a.Time)
	return out
}

//go:embed builtin/*.yaml
var files embed.FS

// BuiltInIDs are the IDs of the built-in profiles. The first one defines all built-in rules.
var BuiltInIDs = []string{"baseline", "cis-cassandra", "cnsa-2", "fips-140", "nist-800-53", "pci-dss", "soc2"}

// BuiltIn returns the built-in profiles. Callers must not change them.
var BuiltIn = sync.OnceValue(func() (all []*Profile) {
	var shared []Rule
	for _, id := range BuiltInIDs {
		text, err := files.ReadFile("builtin/" + id + ".yaml")
		if err != nil {
			panic(err) // embedded
		}
		if id == BuiltInIDs[0] {
			text = append(text, safetyRules()...)
		}
		p, err := parse(id, id+".yaml", text, shared, true)
		if err != nil {
			panic(err) // embedded
		}
		all, shared = append(all, p), append(shared, p.Rules...)
	}
	return all
})

// CheckOwnID refuses an ID that a tenant's own profile cannot have.
func CheckOwnID(id string) error {
	if slices.Contains(BuiltInIDs, id) {
		return fault.New(fault.Invalid, "built-in-profile", "%s is a built-in profile, which cannot be changed", id).
			Do("use another name, or `csm compliance settings --enforce PROFILE` to choose the profiles that raise findings")
	}
	return resource.CheckID("profile", id)
}

// TitleOf returns the title of a document that Parse has accepted, without compiling it.
func TitleOf(document string) string {
	p, _ := config.Text[Profile]("", []byte(document))
	return p.Title
}

// Parse compiles a tenant's own profile. Its errors name lines of file.
func Parse(id, file, document string) (*Profile, error) {
	if err := CheckOwnID(id); err != nil {
		return nil, err
	}
	if len(document) > maxDocument {
		return nil, fault.New(fault.Invalid, "profile-too-large", "a profile has at most %d bytes", maxDocument).Do("split it")
	}
	return parse(id, file, []byte(document), BuiltIn()[0].Rules, false)
}

func parse(id, file string, text []byte, shared []Rule, builtIn bool) (*Profile, error) {
	p, err := config.Text[Profile](file, text)
	if err != nil {
		return nil, err
	}
	p.id, p.document = id, string(text)
	p.compile(p.problems, shared, builtIn)
	return &p, p.problems.Err()
}

// Check implements config.Checker. It keeps the lines of the keys for compile, which needs more context.
func (p *Profile) Check(problems *config.Problems) { p.problems = problems }

func (p *Profile) compile(problems *config.Problems, shared []Rule, builtIn bool) {
	checkText(problems, "title", p.Title, 1, maxTitle)
	checkText(problems, "note", p.Note, 0, maxNote)
	if !builtIn && (len(p.Rules) > maxRules || len(p.Controls) > maxControls) || len(p.Rules)+len(p.Controls) == 0 {
		problems.Add("rules", fmt.Sprintf("a profile has 1 to %d rules, or up to %d controls", maxRules, maxControls), "")
		return
	}
	// fullID maps the names that controls use to rule IDs. A tenant's rule hides a built-in one of the same name.
	fullID := map[string]string{}
	for _, r := range shared {
		fullID[r.ID] = r.ID
	}
	implicit := len(p.Controls) == 0
	for i := range p.Rules {
		r, key := &p.Rules[i], fmt.Sprintf("rules[%d]", i)
		if err := resource.CheckID("rule", r.ID); err != nil {
			problems.Add(key+".id", fault.From(err).Message, fault.From(err).Remedy)
		} else if strings.Contains(fullID[r.ID], ".") {
			problems.Add(key+".id", "an earlier rule has this ID", "rename one")
		}
		if implicit {
			p.Controls = append(p.Controls, Control{ID: r.ID, Title: r.Title, Rules: []string{r.ID}})
		}
		short := r.ID
		if !builtIn {
			r.ID = p.id + "." + short
		}
		fullID[short] = r.ID
		r.compile(problems, key, builtIn)
	}
	if problems.Err() == nil {
		p.resolveControls(problems, fullID)
	}
}

func (p *Profile) resolveControls(problems *config.Problems, fullID map[string]string) {
	size := 0
	for i, c := range p.Controls {
		key := fmt.Sprintf("controls[%d]", i)
		checkText(problems, key+".id", c.ID, 1, 63)
		checkText(problems, key+".title", c.Title, 1, maxTitle)
		checkText(problems, key+".manual", c.Manual, 0, maxNote)
		if slices.ContainsFunc(p.Controls[:i], func(earlier Control) bool { return earlier.ID == c.ID }) {
			problems.Add(key+".id", "an earlier control has this ID", "rename one")
		}
		if len(c.Rules) == 0 && c.Manual == "" || !slices.Contains(BuiltInIDs, p.ID()) && len(c.Rules) > maxRulesOfControl {
			problems.Add(key, fmt.Sprintf("a control names 1 to %d rules", maxRulesOfControl), "or say in manual why CSM cannot assess it")
		}
		for k, name := range c.Rules {
			if c.Rules[k] = fullID[name]; c.Rules[k] == "" {
				problems.Add(key+".rules", fmt.Sprintf("there is no rule %.80q", name),
					"define it under rules, or see the built-in ones with `csm compliance profile get baseline`")
			}
		}
		size += len(c.ID) + len(c.Title) + len(c.Manual) + len(strings.Join(c.Rules, ""))
	}
	if size > maxDocument { // a profile's result must fit into one command
		problems.Add("controls", fmt.Sprintf("with the full names of their rules, the controls exceed %d bytes", maxDocument),
			"split the profile")
	}
}
