package database

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection/reopening"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const prod = "tenants/default/clusters/prod"

// fixture is a connected cluster without a ring. The test reports what the leader would find there.
type fixture struct {
	*statetest.Log
	t         *testing.T
	service   *Service
	directory directory
}

// directory holds the members of each group, one letter for each. It fails for any other group.
type directory map[string]string

func (d directory) Members(_ context.Context, group string) ([]string, error) {
	members, found := d[group]
	if !found {
		return nil, errors.New("the directory is down")
	}
	return strings.Split(members, ""), nil
}

// HasLeft confirms what Members says, unless the directory lists the user under "doubted".
func (d directory) HasLeft(_ context.Context, user, group string) (bool, error) {
	return !strings.Contains(d[group]+d["doubted"], user), nil
}

func newFixture(t *testing.T, modules ...state.Module) *fixture {
	modules = append(modules, registry.Module(), Module(), person.Module(nil),
		restriction.Module(), push.Module(), orders.Module(), protection.Module(), reopening.Module(),
		login.Module(login.Hooks{Holdings: person.Holdings{GroupHolding}}))
	f := &fixture{Log: statetest.New(t, modules...), t: t, directory: directory{}}
	f.service = New(feature.Env{Store: f.Store, Log: f.Log, Clock: f.Clock}, Deps{Directories: map[string]Directory{"corp": f.directory}})
	f.Must(t, &clusterv1.CreateCluster{Name: prod, Uid: "prod", Authority: "tenants/default/authorities/main", Anchors: [][]byte{{1}}})
	f.Must(t, connect("csm"))
	return f
}

func connect(role string) *clusterv1.ConnectDatabase {
	return &clusterv1.ConnectDatabase{Cluster: prod, Role: role, SealedPassword: []byte("sealed")}
}

// declare returns the command by which a source declares the login role shop.
func declare(source string) *clusterv1.SetDatabaseRoles {
	spec := encode(roles.Role{Spec: roles.Spec{Name: "shop", Login: true}})
	return &clusterv1.SetDatabaseRoles{Cluster: prod, Changes: []*clusterv1.DatabaseRoleChange{{Role: "shop", Source: source, Spec: spec}}}
}

func withdraw(source string) *clusterv1.SetDatabaseRoles {
	return &clusterv1.SetDatabaseRoles{Cluster: prod, Changes: []*clusterv1.DatabaseRoleChange{{Role: "shop", Source: source}}}
}

func (f *fixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) shop() Role {
	f.t.Helper()
	r, err := f.service.Role(f.t.Context(), prod, "shop")
	f.check(err)
	return r
}

// report records what the leader found out about a role that it had read as r.
func (f *fixture) report(r Role, phase string, p Progress) {
	f.t.Helper()
	var out reports
	out.add(r, phase, p)
	f.check(f.service.report(f.t.Context(), prod, systemActor, out))
}

// bring declares shop and takes it to a phase.
func (f *fixture) bring(source, phase string) {
	f.t.Helper()
	if f.Must(f.t, declare(source)); phase == Pending {
		return
	}
	if f.report(f.shop(), Active, Progress{}); phase != Active {
		f.Must(f.t, withdraw(source))
		f.report(f.shop(), phase, Progress{})
	}
}

func (f *fixture) want(state string) {
	f.t.Helper()
	if got := f.shop().State; got != state {
		f.t.Errorf("the role is %s, want %s", got, state)
	}
}

// conditions returns the health conditions as "type severity".
func (f *fixture) conditions() string {
	f.t.Helper()
	all, err := f.service.Conditions(f.t.Context())
	f.check(err)
	var texts []string
	for _, c := range all {
		texts = append(texts, c.Type+" "+c.Severity)
	}
	return strings.Join(texts, ", ")
}

const day = 24 * time.Hour
