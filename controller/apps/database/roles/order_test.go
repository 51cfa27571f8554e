package roles

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

var someResources = []string{"data/shop", "data/shop/*", "data/shop/orders"}

// randomRoles returns some of five logins, with memberships that form no cycle.
func randomRoles(random *rand.Rand) (all []Role) {
	for _, n := range random.Perm(5)[random.IntN(2):] {
		s := Spec{Name: fmt.Sprint("r", n), Login: true}
		for _, parent := range all {
			if random.IntN(3) == 0 {
				s.MemberOf = append(s.MemberOf, parent.Name)
			}
		}
		if random.IntN(2) == 0 {
			g, _ := grantOn(someResources[random.IntN(3)])
			g.Permissions = [][]string{{"SELECT"}, {"MODIFY"}, {"MODIFY", "SELECT"}}[random.IntN(3)]
			s.Grants = []DataGrant{g}
		}
		all = append(all, Role{Spec: s})
	}
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// execute runs a statement by the rules of CassandraRoleManager.
func execute(t *testing.T, r *Ring, cql string) {
	quoted := strings.Split(cql, "'")
	first, role := quoted[1], quoted[len(quoted)-2]
	verb, rest, _ := strings.Cut(cql, " ")
	permissions, on, isPermission := strings.Cut(rest, " ON ")
	switch {
	case verb == "CREATE":
		r.Roles[role], r.Permissions[role] = Actual{Login: true}, map[string][]string{}
		r.Permissions["csm"][roleResource(role)] = []string{"ALTER", "AUTHORIZE", "DROP"}
	case verb == "DROP":
		delete(r.Roles, role)
		delete(r.Permissions, role)
		for name, a := range r.Roles {
			a.MemberOf = without(a.MemberOf, []string{role})
			r.Roles[name] = a
		}
	case isPermission:
		resource := someResources[slices.IndexFunc(someResources, func(s string) bool { return strings.HasPrefix(on, ResourceCQL(s)) })]
		list := strings.Split(permissions, ", ")
		if r.Permissions[role][resource] = without(r.Permissions[role][resource], list); verb == "GRANT" {
			r.Permissions[role][resource] = append(r.Permissions[role][resource], list...)
		}
	case verb == "REVOKE" && slices.Contains(r.Roles[role].MemberOf, first):
		r.Roles[role] = Actual{Login: true, MemberOf: without(r.Roles[role].MemberOf, []string{first})}
	case verb == "GRANT" && !slices.Contains(r.Rights().Inherited(role), first) && !slices.Contains(r.Rights().Inherited(first), role):
		r.Roles[role] = Actual{Login: true, MemberOf: append(r.Roles[role].MemberOf, first)}
	default:
		t.Fatalf("Cassandra refuses %s", cql)
	}
}

func allRights(r *Ring) (all []string) {
	for _, role := range slices.Sorted(maps.Keys(r.Roles)) {
		for _, resource := range someResources {
			both := []string{"MODIFY", "SELECT"}
			for _, permission := range without(both, r.Rights().Lacks(role, both, resource)) {
				all = append(all, role+" "+permission+" "+resource)
			}
		}
	}
	return all
}

// reach runs plans until nothing differs, and interrupts each at random. It returns the rights after every statement.
func reach(t *testing.T, random *rand.Rand, r *Ring, want []Role, drop []string) (history [][]string) {
	for history = append(history, allRights(r)); ; {
		plan := Diff(r, want, drop)
		if len(plan.Problems) > 0 || len(history) > 100 {
			t.Fatalf("the plan does not converge: %v, %v", plan.Problems, plan.Statements)
		}
		if len(plan.Statements) == 0 {
			return history
		}
		for _, s := range plan.Statements[:1+random.IntN(len(plan.Statements))] {
			execute(t, r, s.CQL)
			history = append(history, allRights(r))
		}
	}
}

func TestARightThatStaysIsNeverInterruptedAndEveryLossIsNamed(t *testing.T) {
	t.Parallel()
	for seed := range uint64(500) {
		random, ring, fresh := rand.New(rand.NewPCG(seed, 0)), testRing(), testRing()
		reach(t, random, ring, randomRoles(random), nil)
		want, drop := randomRoles(random), []string{"r0", "r1", "r2", "r3", "r4"}
		for _, r := range want {
			drop = without(drop, []string{r.Name})
		}
		var named, losers []string
		for _, loss := range Diff(ring, want, drop).Losses() {
			named = append(named, loss.Login)
		}
		reach(t, random, fresh, want, nil)
		history := reach(t, random, ring, want, drop)
		lost := without(history[0], allRights(fresh))
		for i, now := range history {
			if gap := without(without(history[0], lost), now); len(gap) > 0 {
				t.Fatalf("seed %d: statement %d interrupts %q", seed, i, gap)
			}
		}
		for _, right := range lost {
			losers = append(losers, strings.Fields(right)[0])
		}
		if !slices.Equal(allRights(ring), allRights(fresh)) || !slices.Equal(without(named, drop), without(sorted(losers), drop)) {
			t.Fatalf("seed %d: ends with %q, names %q, and takes %q", seed, allRights(ring), named, lost)
		}
	}
}

func TestOnlyARevocationThatIsReplacedWaitsForCaches(t *testing.T) {
	t.Parallel()
	for role, want := range map[string]Effect{
		"{name: reader, grants: [{keyspace: shop, table: orders, permissions: [SELECT]}]}": Replaces,
		"{name: reader, grants: [{keyspace: shop, permissions: [MODIFY]}]}":                Takes,
	} {
		if s := Diff(testRing(), parse(t, role), nil).Statements; len(s) != 2 || s[0].Effect != Gives || s[1].Effect != want {
			t.Errorf("%s: %+v", role, s)
		}
	}
}
