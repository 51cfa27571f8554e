package rulesapi

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

var (
	policyMisread = health.Define(health.Kind{Type: "policy-misread", Scope: health.Tenant, Severity: health.Warning,
		Check: health.CheckRules, Doc: "A stored policy may not do what its text says."})
	templateMisread = health.Define(health.Kind{Type: "template-misread", Scope: health.Tenant,
		Severity: health.Warning, Check: health.CheckRules, Doc: "A stored template may not do what its text says."})
)

// diagnose reports the stored policies and templates that would be refused now, and that may not do what their text says.
func (d Deps) diagnose(ctx context.Context) (out []health.Condition, err error) {
	misread := map[rules.Kind]*health.Kind{rules.Policies: policyMisread, rules.Templates: templateMisread}
	for _, kind := range []rules.Kind{rules.Policies, rules.Templates} {
		all, err := d.Rules.List(ctx, "-", kind)
		if err != nil {
			return out, err
		}
		for _, r := range all {
			warning := d.Rules.Warning(ctx, r)
			if warning == "" {
				continue
			}
			out = append(out, misread[kind].On(kind.Resource(r.Tenant, r.Name), "this %s may not do what its text says: %s", kind, warning).
				Fix(fmt.Sprintf("run `csm certificate %[1]s get %[2]s > %[2]s.yaml`, correct the file, then run {}", kind, r.Name),
					fmt.Sprintf("csm certificate %[1]s set %[2]s -f %[2]s.yaml", kind, r.Name)))
		}
	}
	return out, nil
}
