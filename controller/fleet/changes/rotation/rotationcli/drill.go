package rotationcli

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// drillAsk is how a drill is run.
type drillAsk struct {
	rotationAsk
	bake, keyspace, user, passwordFile, out string
	rate, replicas                          int
	rest                                    time.Duration
	retire                                  bool
	except                                  []string
}

// drillSite holds the CQL addresses of a drill's load, by data centre.
type drillSite struct {
	hosts map[string][]string
	port  int
}

func (d drillSite) datacenters() []string { return slices.Sorted(maps.Keys(d.hosts)) }

// DrillRotation returns the command `csm system drill run rotation`.
func DrillRotation(a *cli.App) *cobra.Command {
	var q drillAsk
	c := &cobra.Command{Use: "rotation", Short: "Rotate the CA of a cluster under a test load, and count failed queries", Args: cobra.NoArgs,
		Long: "This is a real rotation: afterwards the cluster uses certificates of the new CA. Meanwhile a test load writes and reads at LOCAL_QUORUM in each data centre, over\n" +
			"long-lived and new connections. The load uses certificates from CSM and its own keyspaces, which are removed at the end. It retries nothing, so that each\n" +
			"failure is counted. The load first runs for --rest without a rotation, for comparison. Without --retire the load ends before the old CA is withdrawn; continue with\n" +
			"`csm rotation retire` or `csm rotation rollback`. Run the command where the CQL ports of the nodes can be reached. Ctrl-C ends the load; the rotation continues.\n" +
			"Exit code 0 when no query failed, 1 when one failed or the rotation stopped, 3 when it was refused, 6 when the plan is outdated.",
		Example: "  csm system drill run rotation -c staging --to root-2027 --dry-run\n  csm system drill run rotation -c staging --to root-2027 --plan 8c1f0e5a99d0b3c7 --reason 'drill of spring'\n" +
			"  csm system drill run rotation -c staging --to root-2027 --cql-user drill --cql-password-file pw --retire --plan 8c1f0e5a99d0b3c7 --reason 'drill of spring' --out drill.json"}
	f := c.Flags()
	rotationTo(a, c, &q.rotationAsk)
	f.StringVar(&q.bake, "bake", "", "pause between waves (default 1m)")
	f.IntVar(&q.rate, "rate", 50, "queries per second in each data centre")
	f.IntVar(&q.replicas, "replicas", 3, "replication factor in each data centre, at most its number of nodes")
	f.Var(duration.Flag(&q.rest, 30*time.Second), "rest", "how long the load runs before the rotation starts")
	f.StringVar(&q.keyspace, "keyspace", "csm_drill", "prefix of the names of the test keyspaces")
	f.StringVar(&q.user, "cql-user", "", "Cassandra user, if logins are required")
	f.StringVar(&q.passwordFile, "cql-password-file", "", "file with the password of the Cassandra user; - for stdin")
	f.BoolVar(&q.retire, "retire", false, "also withdraw the old CA when all checks pass; this cannot be undone")
	f.StringSliceVar(&q.except, "except", nil, "with --retire: clients that may lose access, as named by 'csm rotation retire'")
	f.StringVar(&q.out, "out", "", "write the report to this file as JSON")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if err := q.check(); err != nil {
			return err
		}
		p, _, err := planRotation(s, q.rotationAsk)
		if err != nil {
			return err
		}
		site, err := drillable(s, p)
		if err != nil {
			return err
		}
		if err := q.known(p); err != nil {
			return err
		}
		if s.DryRun {
			s.Say("%s", strings.TrimRight(describePlan(p), "\n"))
		}
		if err := s.Confirm(cli.Change{Verb: "drill a rotation of", Name: p.Cluster, Etag: p.Hash, Grave: true,
			Effects: q.effects(site, p), Impact: p.Impact}); err != nil || s.DryRun {
			return err
		}
		if err := s.NeedReason(); err != nil {
			return err
		}
		password, err := s.Password(q.passwordFile)
		if err != nil {
			return err
		}
		d := &drill{Session: s, ask: q, site: site, plan: p, password: string(password)}
		return d.run()
	})
}

var keyspaceName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,39}$`)

// check refuses a load that cannot be.
func (q drillAsk) check() error {
	switch {
	case !keyspaceName.MatchString(q.keyspace):
		return fault.New(fault.Invalid, "bad-keyspace", "%.60q cannot begin a keyspace's name", q.keyspace).
			Do("use up to 40 small letters, digits and underscores, a letter first")
	case q.rate < 1 || q.rate > 100_000 || q.replicas < 1 || q.rest < 0:
		return fault.New(fault.Invalid, "bad-load", "no load can be made of a rate of %d, %d replicas and %s of rest",
			q.rate, q.replicas, q.rest).Do("use 1 to 100000 queries a second, 1 replica or more")
	case len(q.except) > 0 && !q.retire:
		return fault.New(fault.Invalid, "bad-exceptions", "--except needs a retire").Do("add --retire, or leave --except out")
	case q.passwordFile != "" && q.user == "":
		return fault.New(fault.Invalid, "no-user", "there is a password and no user").Do("add --cql-user NAME")
	}
	return nil
}

// known refuses exceptions that the plan does not name, because the retire would refuse them at the end. Clients that
// were only seen are not checked, because they change often.
func (q drillAsk) known(p api.RotationPlan) error {
	for _, x := range q.except {
		switch {
		case x == "links", x == "seen", x == "unseen", strings.HasPrefix(x, "seen-"):
		case slices.ContainsFunc(p.Clients, func(c api.PlanClient) bool { return c.Name == x }):
		default:
			return fault.New(fault.NotFound, "no-client", "the plan names no client %.100q", x).Do("name it as the plan does (--dry-run)")
		}
	}
	return nil
}

// drillable checks that a drill is possible, and finds the addresses for its load.
func drillable(s *cli.Session, p api.RotationPlan) (drillSite, error) {
	none := drillSite{}
	switch {
	case len(p.Blockers) > 0:
		return none, fault.New(fault.Refused, "rotation-blocked", "the rotation would be refused: %s", p.Blockers[0].Message).
			Do("%s", p.Blockers[0].Remedy)
	case p.Kind == "takeover":
		return none, fault.New(fault.Refused, "drill-kind",
			"the leaves of %s are of another CA, so its nodes take no client certificate of ours yet", resource.Last(p.Cluster)).
			Do("take it over by `csm rotation`, and drill the next change")
	}
	nodes, _, _, err := cli.List(s, op.ListNodes(p.Cluster), 0)
	if err != nil {
		return none, err
	}
	site := drillSite{hosts: map[string][]string{}}
	for _, n := range nodes {
		for _, st := range n.Stores {
			for _, port := range st.Ports {
				if port.Kind != "cql" || !n.Instance.Running {
					continue
				}
				if site.port = cmp.Or(site.port, port.Port); site.port != port.Port {
					return none, fault.New(fault.Refused, "drill-ports", "the nodes take CQL on different ports (%d and %d)",
						site.port, port.Port)
				}
				dc := n.Instance.Datacenter
				site.hosts[dc] = append(site.hosts[dc], port.Address)
			}
		}
	}
	if len(site.hosts) == 0 {
		return none, fault.New(fault.Refused, "no-cql", "no running node of %s tells of a CQL port with TLS", resource.Last(p.Cluster)).
			Do("see `csm node get NODE`: a drill needs client_encryption_options")
	}
	return site, nil
}

// effects are what a person agrees to.
func (q drillAsk) effects(site drillSite, p api.RotationPlan) []string {
	out := []string{fmt.Sprintf("the cluster changes from %s to %s, for real: %d members", resource.Last(p.AuthorityBefore),
		resource.Last(p.AuthorityAfter), len(p.Members))}
	for i, dc := range site.datacenters() {
		out = append(out, fmt.Sprintf("keyspace %s is made on %s (%d nodes, %d replicas), takes %d queries a second, and is removed at the end",
			q.named(i), dc, len(site.hosts[dc]), q.replication(site, dc), q.rate))
	}
	if q.retire {
		return append(out, "the old CA is withdrawn at the end: there is no way back from there")
	}
	return append(out, "it ends before the old CA is withdrawn; `csm rotation rollback` turns it round")
}

func (q drillAsk) named(i int) string { return fmt.Sprintf("%s_%d", q.keyspace, i) }

func (q drillAsk) replication(site drillSite, dc string) int {
	return min(q.replicas, len(site.hosts[dc]))
}

// drillReport is what a drill found.
type drillReport struct {
	Cluster  string        `json:"cluster"`
	Rotation string        `json:"rotation,omitempty"`
	From     string        `json:"authorityBefore"`
	To       string        `json:"authorityAfter"`
	Phase    string        `json:"phase,omitempty"`
	Seconds  float64       `json:"seconds"`
	Rest     []drillLoad   `json:"rest"`
	During   []drillLoad   `json:"during"`
	Timeline []drillMoment `json:"timeline"`
}

// drillLoad holds the results of the load in one data centre.
type drillLoad struct {
	Datacenter  string `json:"datacenter"`
	Queries     uint64 `json:"queries"`
	Connections uint64 `json:"connections"`
	// Failed counts failed queries and connections, and reads that returned wrong data (Wrong).
	Failed    uint64            `json:"failed"`
	Wrong     uint64            `json:"wrong"`
	P99Millis float64           `json:"p99Millis"`
	Errors    map[string]uint64 `json:"errors,omitempty"`
}

type drillMoment struct {
	Time time.Time `json:"time"`
	What string    `json:"what"`
}

func (r drillReport) failed() (n uint64) {
	for _, l := range r.During {
		n += l.Failed
	}
	return n
}

func (r drillReport) table() *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "DATACENTER"}, {Name: "WHEN"}, {Name: "QUERIES"}, {Name: "CONNECTIONS"},
		{Name: "FAILED"}, {Name: "P99"}}}
	for _, part := range []struct {
		when  string
		loads []drillLoad
	}{{"at rest", r.Rest}, {"during", r.During}} {
		for _, l := range part.loads {
			t.Add(l.Datacenter, part.when, fmt.Sprint(l.Queries), fmt.Sprint(l.Connections), fmt.Sprint(l.Failed),
				fmt.Sprintf("%.1f ms", l.P99Millis))
		}
	}
	return t
}
