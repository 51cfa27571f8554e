package databasecli

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// progress is what roles and access requests have in common.
type progress struct {
	State, Problem, EndReason                    string
	Drift                                        []string
	CreateTime, ExpireTime, EndTime, LastUseTime time.Time
	Proofs                                       []struct {
		Node, Datacenter string
		EndTime          time.Time
	}
}

type role struct {
	progress
	Name, Role, Source, Holder, Owner string
	Login                             bool
	Identities, MemberOf              []string
	Grants                            []struct {
		Keyspace, Table string
		Permissions     []string
	}
}

func (p progress) addTo(s *cli.Session, pairs *ui.Pairs) {
	pairs.Add("State", "%s", p.State)
	pairs.Add("Waits for", "%s", p.Problem)
	for _, line := range p.Drift {
		pairs.Add("Drift", "%s", line)
	}
	for _, t := range []struct {
		label string
		time  time.Time
	}{{"Created", p.CreateTime}, {"Last use", p.LastUseTime}, {"Expires", p.ExpireTime}, {"Ended", p.EndTime}} {
		if !t.time.IsZero() {
			pairs.Add(t.label, "%s", s.At(t.time))
		}
	}
	pairs.Add("Why it ends", "%s", p.EndReason)
	for _, proof := range p.Proofs {
		result := "not proved"
		if !proof.EndTime.IsZero() {
			result = "no access from " + s.At(proof.EndTime)
		}
		pairs.Add("Proof", "%s in %s: %s", proof.Node, proof.Datacenter, result)
	}
}

func ago(s *cli.Session, t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return s.Ago(t)
}

func listRoles(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "roles", Short: "List the Cassandra roles that CSM owns", Args: cobra.NoArgs,
		Long: "Ended roles stay listed for 90 days.", Example: "  csm db roles -c prod-eu\n  csm db roles -c prod-eu --state ending"}
	state := c.Flags().String("state", "", "only roles that are pending, active, ending or ended")
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		query := url.Values{}
		if *state != "" {
			query.Set("state", *state)
		}
		all, raws, doc, err := cli.List[role](s, cluster+"/databaseRoles", query, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "ROLE"}, {Name: "SOURCE"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "MEMBER OF"},
			{Name: "LAST USE"}, {Name: "HOLDER", Wide: true}, {Name: "OWNER", Wide: true}, {Name: "NOTE"}}}
		for _, r := range all {
			note := cmp.Or(r.Problem, r.EndReason)
			if len(r.Drift) > 0 {
				note = "changed outside CSM"
			}
			t.Add(r.Role, r.Source, r.State, cli.NamesCell(r.MemberOf), ago(s, r.LastUseTime), r.Holder, r.Owner, note)
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}

func getRole(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "role ROLE", Short: "Show a role with its drift and the proofs of its end", Args: cobra.ExactArgs(1),
		Long: "ROLE is the name in Cassandra.", Example: "  csm db role alice@corp -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		all, raws, _, err := cli.List[role](s, cluster+"/databaseRoles", nil, 0)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all, func(r role) bool { return r.Role == args[0] })
		if i < 0 {
			return fault.New(fault.NotFound, "no-database-role", "CSM owns no role %q", args[0]).Do("see `csm db roles`")
		}
		var p ui.Pairs
		r := all[i]
		p.Add("Role", "%s", r.Role)
		p.Add("Source", "%s", r.Source)
		p.Add("Holder", "%s", r.Holder)
		p.Add("Owner", "%s", r.Owner)
		p.Add("Login", "%s", cli.YesNo(r.Login))
		p.Add("Identities", "%s", strings.Join(r.Identities, ", "))
		p.Add("Member of", "%s", strings.Join(r.MemberOf, ", "))
		for _, g := range r.Grants {
			p.Add("Grant", "%s on %s", strings.Join(g.Permissions, ", "), strings.TrimSuffix(g.Keyspace+"."+g.Table, "."))
		}
		r.addTo(s, &p)
		return s.Print(ui.View{Object: raws[i], Pairs: p})
	})
}
