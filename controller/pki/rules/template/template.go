package template

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// Template is a Document that has passed all checks.
type Template struct {
	Document
	Name    string
	Version uint32
	On      Base
	Usages  []x509.ExtKeyUsage
	// Validity and Max default to those of the base.
	Validity, Max time.Duration
	Algorithms    []algorithm.Key
	// Policies are the identifiers of certificatePolicies.
	Policies []asn1.ObjectIdentifier
	texts    []asn1.ObjectIdentifier
}

// Compile compiles a template that is about to be set. If exists is not nil, it also refuses clusters, authorities and
// regions that do not exist. The error is a fault of code Invalid that names the line of each mistake.
func Compile(name string, version uint32, text string, bases Bases, exists policy.Exists) (*Template, error) {
	return compile(config.Text[parsedDocument], name, version, text, bases, exists)
}

// CompileStored compiles a stored template. It skips the checks that only a new template must pass.
func CompileStored(name string, version uint32, text string, bases Bases) (*Template, error) {
	return compile(config.Stored[parsedDocument], name, version, text, bases, nil)
}

type reader func(name string, text []byte) (parsedDocument, error)

func compile(read reader, name string, version uint32, text string, bases Bases, exists policy.Exists) (*Template, error) {
	t, err := read(name, []byte(text))
	if err == nil {
		t.normaliseKeywords()
		out := &Template{Document: t.Document, Name: name, Version: version}
		if err = out.compile(name, t.problems, bases, exists); err == nil {
			return out, nil
		}
	}
	f := *fault.From(err)
	f.Reason = "bad-template"
	return nil, &f
}

// parsedDocument is a Document with the Problems that know the line of each key, for the checks that need the base.
type parsedDocument struct {
	Document `yaml:",squash"`
	problems *config.Problems
}

// Check implements config.Checker.
func (d *parsedDocument) Check(p *config.Problems) { d.problems = p }

func (t *Template) compile(name string, p *config.Problems, bases Bases, exists policy.Exists) error {
	if _, builtIn := bases(name); builtIn || slices.Contains(reserved, name) {
		p.Add("base", name+" is the name of a built-in template, which cannot be changed",
			"choose another name, and write 'base: "+name+"'")
		return p.Err()
	}
	base, ok := bases(t.Base)
	if !ok {
		p.Add("base", fmt.Sprintf("a template stands on a built-in one, not on %.40q", t.Base),
			"write 'base: application', 'base: server' or 'base: node'")
		return p.Err()
	}
	t.On, t.Usages, t.Validity, t.Max = base, base.Usages, base.Validity, base.Max
	t.checkUsages(p)
	t.checkValidity(p)
	t.checkKeys(p)
	t.checkNames(p)
	t.checkSubject(p)
	t.checkExtensions(p)
	t.checkReplaces(p, exists)
	if s := t.Document.Signatures; s != "" && s != classical {
		p.Add("signatures", fmt.Sprintf("a template cannot ask for %.40q: only its authority decides to sign twice", s),
			"write 'signatures: classical', or leave it out to sign as the authority does")
	}
	return p.Err()
}

// reserved lists the template names of certificates that no tenant's template creates.
var reserved = []string{"root", "issuer", "identity", "probe"}

// Choose returns the template that replaces a built-in one, or nil. It prefers a match on the cluster, then the region,
// then the authority.
func Choose(all []*Template, base, cluster, region, authority string) *Template {
	for i, name := range []string{cluster, region, authority} {
		for _, t := range all {
			if t.Base == base && name != "" && slices.Contains(t.Replaces.byPrecedence()[i], name) {
				return t
			}
		}
	}
	return nil
}

func (r Replaces) byPrecedence() [3][]string {
	return [3][]string{r.Clusters, r.Regions, r.Authorities}
}

// CheckClash returns an error if another template replaces the same base for the same cluster, region or authority.
func (t *Template) CheckClash(all []*Template) error {
	for _, o := range all {
		if o.Name == t.Name || o.Base != t.Base {
			continue
		}
		for i, names := range t.Replaces.byPrecedence() {
			for _, x := range names {
				if slices.Contains(o.Replaces.byPrecedence()[i], x) {
					return fault.New(fault.Conflict, "template-clash", "template %s replaces %s for %s already", o.Name, o.Base, x).
						Do("take %s out of one of the two", x)
				}
			}
		}
	}
	return nil
}

// AllowsWildcards reports whether a request may ask for wildcard names.
func (t *Template) AllowsWildcards() bool { return t.Names.Wildcards != nil && *t.Names.Wildcards }

const classical = "classical"

// Classical reports whether certificates carry only the classical signature, even from a hybrid authority.
func (t *Template) Classical() bool { return t.Signatures == classical }

// ExtensionsOf returns the extensions that the template adds to a certificate.
func (t *Template) ExtensionsOf(v Variables) ([]pkix.Extension, error) {
	var out []pkix.Extension
	if len(t.Policies) > 0 {
		type information struct{ ID asn1.ObjectIdentifier }
		var list []information
		for _, id := range t.Policies {
			list = append(list, information{id})
		}
		value, err := asn1.Marshal(list)
		if err != nil {
			return nil, err
		}
		out = append(out, pkix.Extension{Id: oidPolicies, Value: value})
	}
	for i, id := range t.texts {
		value, err := asn1.MarshalWithParams(v.Expand(t.Extensions.Text[i].Value), "utf8")
		if err != nil {
			return nil, err
		}
		out = append(out, pkix.Extension{Id: id, Value: value})
	}
	return out, nil
}

var oidPolicies = asn1.ObjectIdentifier{2, 5, 29, 32}

// Check refuses a key algorithm that the template does not allow. It is the first policy.Check of a decision.
func (t *Template) Check(in *policy.Input) (policy.Verdict, bool) {
	if len(t.Algorithms) == 0 || slices.Contains(t.Algorithms, algorithm.Key(in.Key.Algorithm)) {
		return policy.Verdict{}, false
	}
	return policy.Verdict{Reason: "key-not-allowed",
		Message: fmt.Sprintf("template %s takes keys of %v, not %s", t.Name, t.Algorithms, in.Key.Algorithm),
		Remedy:  fmt.Sprintf("make a %s key", t.Algorithms[0])}, true
}
