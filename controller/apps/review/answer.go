package review

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/apps/rights"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxParallelClusters bounds the rings that one question reads at once.
const maxParallelClusters = 8

// Question asks who has a permission, what a holder can reach, or both.
type Question struct {
	// On is KEYSPACE, KEYSPACE.TABLE, or a resource as Cassandra names it. Empty means anything.
	On         string
	Permission string
	// Application is an ID. Accounts are all subjects of one person.
	Application string
	Accounts    []string
}

// AccessAnswer lists the ways into one cluster, or into several.
type AccessAnswer struct {
	Title    string          `json:"title" example:"Who has SELECT on shop"`
	Entries  []AccessLine    `json:"entries"`
	Unknown  []UnknownAccess `json:"unknown,omitempty" doc:"what CSM could not read, so that entries may be missing"`
	ReadTime time.Time       `json:"readTime" doc:"of the oldest reading; at most 45 s ago, and after CSM's last change of a role"`
}

// AccessLine is an entry with the words that all views show.
type AccessLine struct {
	Cluster string `json:"cluster" example:"prod-eu"`
	rights.AccessEntry
	HolderText string   `json:"holderText" example:"application orders, bundle orders-prod-eu"`
	RightsText []string `json:"rightsText" example:"[\"SELECT ON KEYSPACE \\\"shop\\\", through orders\"]"`
}

// UnknownAccess is a gap in the answer for one cluster.
type UnknownAccess struct {
	Cluster string `json:"cluster" example:"prod-eu"`
	rights.AccessGap
}

// Ask answers a question about clusters, given by their full names.
func (s Service) Ask(ctx context.Context, clusters []string, q Question) (AccessAnswer, error) {
	asked, err := q.parse()
	if err != nil {
		return AccessAnswer{}, err
	}

	read := make([]rights.Cluster, len(clusters))
	var group panics.ErrGroup
	group.SetLimit(maxParallelClusters)
	for i, name := range clusters {
		group.Go(func() (err error) {
			read[i], err = s.ReadCluster(ctx, name)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return AccessAnswer{}, err
	}

	if len(read) > 0 && !slices.ContainsFunc(read, func(c rights.Cluster) bool { return c.MayHave(asked.Resource) }) {
		return AccessAnswer{}, fault.New(fault.NotFound, "no-such-resource", "Cassandra has no %s", roles.ResourceCQL(asked.Resource)).
			Do("check the name; capitals count")
	}

	answer := AccessAnswer{Title: q.title(asked), Entries: []AccessLine{}, ReadTime: s.Database.Clock.Now()}
	for i, c := range read {
		if c.MayHave(asked.Resource) {
			answer.add(resource.Last(clusters[i]), c, asked)
		}
	}
	return answer, nil
}

func (a *AccessAnswer) add(cluster string, c rights.Cluster, q rights.Question) {
	for _, e := range c.Ask(q) {
		a.Entries = append(a.Entries, AccessLine{cluster, e, describeHolder(e.Holder), describeRights(e)})
	}
	for _, gap := range c.Unknown {
		a.Unknown = append(a.Unknown, UnknownAccess{cluster, gap})
	}
	if c.ReadTime.Before(a.ReadTime) {
		a.ReadTime = c.ReadTime
	}
}

func (q Question) parse() (rights.Question, error) {
	asked := rights.Question{Resource: q.On, IsHolder: q.isHolder}
	if q.On == "" && q.Permission == "" {
		return asked, nil
	}

	if !strings.Contains(q.On, "/") {
		keyspace, table, _ := strings.Cut(strings.ReplaceAll(q.On, `"`, ""), ".")
		asked.Resource = roles.DataResource(keyspace, table)
	}
	asked.Resource = strings.TrimSuffix(asked.Resource, "/")
	root, _, _ := strings.Cut(asked.Resource, "/")
	if !slices.Contains([]string{rights.AllKeyspaces, rights.AllRoles, rights.AllFunctions, rights.AllMBeans}, root) {
		return asked, fault.New(fault.Invalid, "bad-question", "%.80q is no resource of Cassandra", q.On).
			Do("write KEYSPACE, KEYSPACE.TABLE, functions/KEYSPACE, roles/ROLE or mbean/NAME")
	}

	known := roles.Applicable(asked.Resource, true)
	asked.Permission = cmp.Or(strings.ToUpper(q.Permission), usualPermissions[root])
	if !slices.Contains(known, asked.Permission) {
		return asked, fault.New(fault.Invalid, "bad-question", "%.40q is not a permission on %.200s", q.Permission, roles.ResourceCQL(asked.Resource)).
			Do("use one of %s", strings.Join(known, ", "))
	}
	return asked, nil
}

var usualPermissions = map[string]string{rights.AllKeyspaces: "SELECT", rights.AllRoles: "ALTER", rights.AllFunctions: "EXECUTE", rights.AllMBeans: "SELECT"}

// isHolder counts what is open to everyone, and the bundles of applications that a person has created.
func (q Question) isHolder(h rights.AccessHolder) bool {
	switch {
	case q.Application == "" && len(q.Accounts) == 0:
		return true
	case h.Kind == rights.Anyone, h.Kind == rights.Certificates:
		return true
	case h.Kind == rights.Application && h.Name == q.Application:
		return true
	case h.Kind == rights.Person:
		return slices.Contains(q.Accounts, h.Name)
	}
	return h.Bundle != "" && slices.Contains(q.Accounts, h.Owner)
}

func (q Question) title(asked rights.Question) string {
	holder := q.Application
	if len(q.Accounts) > 0 {
		holder = q.Accounts[0]
	}

	switch right := asked.Permission + " on " + roles.ResourceCQL(asked.Resource); {
	case holder == "" && asked.Resource == "":
		return "Who can get in"
	case holder == "":
		return "Who has " + right
	case asked.Resource == "":
		return "What " + holder + " can reach"
	default:
		return "How " + holder + " has " + right
	}
}

var holderTexts = map[string]string{
	rights.Nodes:         "the nodes and their agents",
	rights.CSM:           "CSM",
	rights.PasswordsFile: "readers of the passwords file",
	rights.Hosts:         "every user on a node's host",
	rights.Certificates:  "every certificate that the port trusts",
	rights.Anyone:        "anyone who can reach the port",
	rights.UnknownHolder: "unknown",
	rights.Application:   "application ",
	rights.Node:          "node ",
}

func describeHolder(h rights.AccessHolder) string {
	text := holderTexts[h.Kind] + h.Name
	if h.Bundle != "" {
		text += ", bundle " + h.Bundle
	}
	return text
}

func describeRights(e rights.AccessEntry) []string {
	lines := make([]string, 0, len(e.Rights))
	for _, r := range e.Rights {
		lines = append(lines, describeRight(e.Port, r))
	}
	return lines
}

func describeRight(port string, r rights.AccessRight) string {
	var text string
	switch {
	case r.By == rights.Takeover:
		return fmt.Sprintf("can take over the role %s", r.Through[0])
	case r.By == rights.Cached:
		text = "what it had, until every node has shown that it is dropped"
	case r.By == rights.Superuser:
		text = "SUPERUSER"
	case r.By == rights.Granted:
		text = strings.Join(r.Permissions, ", ") + " ON " + roles.ResourceCQL(r.Resource)
	case port == rights.CQL:
		text = "no permission is needed"
	case port == rights.Internode:
		text = "all data, as a peer"
	default:
		text = "control of the node"
	}

	if len(r.Through) > 0 {
		text += ", through " + strings.Join(r.Through, " > ")
	}
	return text
}
