package systemcli

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// storedRule is the newest version of a policy or a template.
type storedRule struct {
	Name, Warning string
	noun          string
}

// gatherStoredRules reads the policies and templates of the tenant. Only doctor needs them.
func (f *facts) gatherStoredRules(s *cli.Session) {
	for _, kind := range []struct{ noun, collection string }{{"policy", "policies"}, {"template", "templates"}} {
		all, _, _, err := cli.List[storedRule](s, s.TenantName()+"/"+kind.collection, nil, 0)
		if err != nil && !fault.Is(err, fault.NotFound) { // an older controller may have neither
			f.missing = append(f.missing, err)
		}
		for _, r := range all {
			r.noun = kind.noun
			f.storedRules = append(f.storedRules, r)
		}
	}
}

// misreadRule names the policies and templates that an earlier release accepted and that may not do what their text says.
func misreadRule(f facts, _ limits) (out []finding) {
	for _, r := range f.storedRules {
		if r.Warning == "" {
			continue
		}
		name := resource.Last(r.Name)
		next := fmt.Sprintf("csm %[1]s get %[2]s > %[2]s.yaml, correct the file, then csm %[1]s set %[2]s -f %[2]s.yaml", r.noun, name)
		message := fmt.Sprintf("this %s may not do what its text says: %s", r.noun, r.Warning)
		out = append(out, found(warning, r.noun+"-misread", name, next, message))
	}
	return out
}
