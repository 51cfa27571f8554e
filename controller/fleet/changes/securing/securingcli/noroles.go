package securingcli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A run may write no role: the ring has another authenticator or Cassandra 4.0, or the operator has skipped those stages. Its last
// pass still asks each client for a certificate.

// notePlan records whether the applications' files will come without a role.
func (f *appFiles) notePlan(plan *api.SecurePlan) {
	hasNoRoles := !writesRoles(plan.Stages) && len(plan.Roles) == 0
	f.keepsLogins = hasNoRoles && plan.KeepsLogins
	f.lackLogins = f.keepsLogins || hasNoRoles && stateOf(plan.Stages, "logins") == "skipped"
}

// unmetFlags says which flags the command cannot carry out with this plan.
func (x *securing) unmetFlags(plan *api.SecurePlan) (out []string) {
	isUnconnected := !writesRoles(plan.Stages) && len(plan.Roles) == 0 && plan.SecuredBy == ""

	if isUnconnected && !x.files.lackLogins && len(x.apps) > 0 {
		out = append(out, fmt.Sprintf("--app gives %s no role and no file, because this run writes no roles and CSM cannot read them; "+
			"use `csm db connect -c %s` and `csm bundle create`", strings.Join(x.apps, ", "), resource.Last(x.cluster)))
	}

	if isUnconnected || x.files.lackLogins {
		for _, name := range []string{"grant", "jmx-app", "new-superuser", "superuser", "password-file"} {
			if x.Cmd.Flags().Changed(name) {
				out = append(out, "--"+name+" has no effect, because this run writes no roles")
			}
		}
		return out
	}

	if x.Cmd.Flags().Changed("grant") && stateOf(plan.Stages, "permissions") == "skipped" {
		out = append(out, "--grant limits nothing, because the stage permissions is skipped")
	}

	hasIt := x.saved.Superuser != nil && x.saved.Superuser.Role == x.newSuperuser || slices.Contains(plan.Roles, x.newSuperuser)
	if x.wantsSuperuser && !hasIt && !x.createsSuperuser(plan.Stages, nil) {
		out = append(out, "--new-superuser has no effect, because this run creates no superuser")
	}
	return out
}

// warnOfFlags is for a command that prints no plan.
func (x *securing) warnOfFlags(plan *api.SecurePlan) {
	for _, text := range x.unmetFlags(plan) {
		x.Say("warning: %s", text)
	}
}

// resumeWithoutRoles learns from the plan what the migration does not store.
func (x *securing) resumeWithoutRoles() error {
	if writesRoles(x.m.Secure.Stages) || x.m.Secure.RolesWritten {
		return nil
	}

	p, _, err := x.readPlan()
	if err != nil {
		return err
	}
	x.files.notePlan(p.Secure)
	x.warnOfFlags(p.Secure)
	if x.files.lackLogins {
		x.files.pending = slices.Clone(x.apps)
	}
	return nil
}
