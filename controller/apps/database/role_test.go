package database

import "testing"

func TestATenantIsOfferedOnlyItsOwnActiveSharedRoles(t *testing.T) {
	for _, c := range []struct {
		name, tenant, source, phase string
		want                        int
	}{
		{name: "a role from a file", tenant: "default", source: FromFile, phase: Active, want: 1},
		{name: "a role from the API", tenant: "default", source: FromAPI, phase: Active, want: 1},
		{name: "a tenant whose name begins the owner's", tenant: "def", source: FromAPI, phase: Active},
		{name: "a tenant whose name extends the owner's", tenant: "default-2", source: FromAPI, phase: Active},
		{name: "a bundle's login", tenant: "default", source: FromBundle, phase: Active},
		{name: "a personal superuser", tenant: "default", source: FromShell, phase: Active},
		{name: "a role that the ring lacks", tenant: "default", source: FromAPI, phase: Pending},
		{name: "a role that is ending", tenant: "default", source: FromAPI, phase: Ending},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t)
			f.bring(c.source, c.phase)

			got, err := f.service.SharedRoles(t.Context(), c.tenant)
			f.check(err)
			if len(got) != c.want {
				t.Errorf("got %d roles, want %d", len(got), c.want)
			}
		})
	}
}
