package databasecli

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// addProgress adds what roles and access requests have in common.
func addProgress(s *cli.Session, pairs *term.Pairs, p api.DatabaseRole) {
	pairs.Add("State", "%s", p.State)
	pairs.Add("Waits for", "%s", p.Problem)
	pairs.Add("Access is back", "%s", p.Revived)
	for _, line := range p.Drift {
		pairs.Add("Drift", "%s", line)
	}
	pairs.Add("Created", "%s", s.At(p.CreateTime))
	pairs.Add("Last use", "%s", s.At(p.LastUseTime))
	pairs.Add("Expires", "%s", s.At(p.ExpireTime))
	pairs.Add("Ended", "%s", s.At(p.EndTime))
	pairs.Add("Why it ends", "%s", p.EndReason)
	for _, proof := range p.Proofs {
		result := "not proved"
		if !proof.EndTime.IsZero() {
			result = "no access from " + s.At(proof.EndTime)
		}
		pairs.Add("Proof", "%s in %s: %s", proof.Node, proof.Datacenter, result)
	}
}

func ago(s *cli.Session, t time.Time) string { return cmp.Or(s.Ago(t), "-") }

func listRoles(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "roles [ROLE]", Short: "List the Cassandra roles that CSM owns, or show one", Args: cobra.MaximumNArgs(1),
		Long:    "ROLE is the name in Cassandra; it is shown with its drift and the proofs of its end. Ended roles stay listed for 90 days.",
		Example: "  csm db roles -c prod-eu\n  csm db roles -c prod-eu --state ending\n  csm db roles alice@corp -c prod-eu"}
	state := c.Flags().String("state", "", "only roles that are pending, active, ending or ended")
	columns := []term.Column{{Name: "ROLE"}, {Name: "SOURCE"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "MEMBER OF"},
		{Name: "LAST USE"}, {Name: "HOLDER", Wide: true}, {Name: "OWNER", Wide: true}, {Name: "NOTE"}}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		if len(args) > 0 {
			return showRole(s, cluster, args[0])
		}
		request := op.ListDatabaseRoles(cluster, op.ListDatabaseRolesQuery{State: *state})
		return cli.PrintList(s, request, columns, func(r api.DatabaseRole) []string {
			note := cmp.Or(r.Problem, r.EndReason)
			if len(r.Drift) > 0 {
				note = "changed outside CSM"
			}
			return []string{r.Role, r.Source, r.State, cli.NamesCell(r.MemberOf), ago(s, r.LastUseTime), r.Holder, r.Owner,
				cmp.Or(r.Revived, note)}
		})
	})
}

func showRole(s *cli.Session, cluster, role string) error {
	all, _, _, err := cli.List(s, op.ListDatabaseRoles(cluster, op.ListDatabaseRolesQuery{}), 0)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(r api.DatabaseRole) bool { return r.Role == role })
	if i < 0 {
		return fault.New(fault.NotFound, "no-database-role", "CSM owns no role %q", role).Do("see `csm db roles`")
	}
	r, raw, err := cli.Get(s, op.GetDatabaseRole(all[i].Name)) // the list lacks the grants of a role from securing
	if err != nil {
		return err
	}

	var p term.Pairs
	p.Add("Role", "%s", r.Role)
	p.Add("Source", "%s", r.Source)
	p.Add("Holder", "%s", r.Holder)
	p.Add("Owner", "%s", r.Owner)
	p.Add("Login", "%s", cli.YesNo(r.Login))
	p.Add("Identities", "%s", strings.Join(r.Identities, ", "))
	p.Add("Member of", "%s", strings.Join(r.MemberOf, ", "))
	addGrants(&p, r.Grants)
	p.Add("Data centres", "%s", strings.Join(r.Datacenters, ", "))
	p.Add("Networks", "%s", strings.Join(r.Networks, ", "))
	addProgress(s, &p, r)
	return s.Print(term.View{Object: raw, Pairs: p})
}

func addGrants(p *term.Pairs, grants []api.DataGrant) {
	for _, g := range grants {
		on := strings.TrimSuffix(g.Keyspace+"."+g.Table, ".")
		if g.Function != "" {
			on = "function " + on + "." + g.Function
		}
		p.Add("Grant", "%s on %s", strings.Join(g.Permissions, ", "), cmp.Or(on, "MBean "+g.Mbean))
	}
}
