package login_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// fixtureWith has the user ada, on the log that open returns.
func fixtureWith(t *testing.T, open func(testing.TB, ...state.Module) *statetest.Log, hooks login.Hooks) *fixture {
	modules := logintest.Modules()
	modules[len(modules)-1] = login.Module(hooks)

	f := &fixture{Fixture: logintest.On(t, open(t, modules...)), t: t, ctx: t.Context()}
	f.ok(f.CreateUser(f.ctx, login.NewUser{Username: "ada"}, admin))
	return f
}

func TestAPersonEndsOnlyWithAllAccountsThatExist(t *testing.T) {
	f := fixtureWith(t, statetest.New, login.Hooks{})
	f.refused("no-user")(f.EndPerson(f.ctx, "user:nobody", admin))
	f.ok(f.EndPerson(f.ctx, "user:ada", admin))

	f = fixtureWith(t, statetest.New, login.Hooks{
		RevokeCertificate: func(*state.Apply, string) error { return fault.New(fault.Refused, "kept", "the certificate stays") }})
	f.refused("kept")(f.EndPerson(f.ctx, "user:ada", admin))
}

func TestOnlyAControllersHostEndsTheLastAdministrator(t *testing.T) {
	f := fixtureWith(t, statetest.New, login.Hooks{
		KeepAdministrator: func(*state.Apply, func() error) error {
			return fault.New(fault.Refused, "last-administrator", "none is left")
		}})

	f.refused("last-administrator")(f.EndPerson(f.ctx, "user:ada", admin))
	f.Log.Must(t, &clusterv1.EndPerson{Subject: "user:ada", FromHost: true})
}

func TestKeysEndAsInTheReleaseUntilTheUpgradeIsFinalized(t *testing.T) {
	f := fixtureWith(t, statetest.Released, login.Hooks{})
	key, _, err := f.CreateAPIKey(f.ctx, login.APIKey{User: "ada", Label: "deploy"}, day, admin)
	f.ok(err)

	f.change(clusterv1.ChangeUser_ACTION_DISABLE)
	f.ok(f.DeleteAPIKey(f.ctx, key.ID, false, admin)) // it still exists
}
