package securing

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
)

// SecurePlan is the part of a plan that only the goal Secure has. It is not a part of the plan's hash.
type SecurePlan struct {
	Stages    []SecureStage    `json:"stages"`
	Restarts  int              `json:"restarts" doc:"of single nodes, in all passes"`
	Quiet     string           `json:"quiet" example:"24h0m0s" doc:"how long clients are watched before each step that could cut them off"`
	Warnings  []string         `json:"warnings" doc:"the outages, and what a person should decide before the start"`
	Notes     []string         `json:"notes,omitempty" doc:"side effects that need no decision"`
	Clients   []SecureClient   `json:"clients" doc:"seen in the last 30 days"`
	SecuredBy string           `json:"securedBy,omitempty" doc:"the migration that has already done all these stages"`
	Roles     []string         `json:"roles,omitempty" doc:"the roles that the ring has, if CSM can read them"`
	HostNames []AddedHostNames `json:"hostNames,omitempty" doc:"add these to the names of the nodes before the start"`

	Keyspaces    []string `json:"keyspaces,omitempty" doc:"those of applications, and system_auth; absent unless CSM knows all"`
	Unchosen     []string `json:"unchosen,omitempty" doc:"the logins that lose their access, unless setLogins keeps them"`
	HasSuperuser bool     `json:"hasSuperuser,omitempty" doc:"CSM has its own superuser on the ring, so the run needs no password"`
	Applications []string `json:"applications,omitempty" example:"medusa" doc:"tools that CSM has found; give each a login and a bundle"`

	IsFirst     bool `json:"isFirst,omitempty" doc:"an application without a grant gets the existing keyspaces, and may create more"`
	KeepsLogins bool `json:"keepsLogins,omitempty" doc:"CSM cannot write roles on this ring, so a bundle has no login"`

	AgentApplications []string `json:"agentApplications,omitempty" example:"medusa" doc:"tools that get their files from the agents; give each a login"`

	CanSkip []string `json:"canSkip,omitempty" doc:"the stages that skip takes"`
	CanAdd  []string `json:"canAdd,omitempty" doc:"the stages that add takes"`

	// isIncomplete means that a node cannot list its clients.
	isIncomplete bool
	// brief counts the clients that only Cassandra's history shows, and that the run may cut off.
	brief int
}

// SecureStage is one result of securing a ring.
type SecureStage struct {
	Name  string `json:"name" example:"logins"`
	Title string `json:"title"`
	State string `json:"state" enum:"pending,done,skipped"`
	Back  string `json:"back" doc:"how to undo it"`

	Optional    bool `json:"optional,omitempty" doc:"a cluster counts as secured without it"`
	WritesRoles bool `json:"writesRoles,omitempty" doc:"it needs setLogins"`
}

// SecureClient is a client with what it must do before the last pass.
type SecureClient struct {
	Address string   `json:"address"`
	User    string   `json:"user"`
	Driver  string   `json:"driver"`
	Needs   []string `json:"needs"`
}

// SecureProgress is the part of a migration that only the goal Secure has.
type SecureProgress struct {
	Windows      []string      `json:"windows,omitempty" doc:"nodes restart only then, UTC"`
	ByRack       bool          `json:"byRack,omitempty"`
	WholeRacks   bool          `json:"wholeRacks,omitempty"`
	Stages       []SecureStage `json:"stages"`
	RolesWritten bool          `json:"rolesWritten" doc:"setLogins has succeeded, and may be repeated"`
	Roles        []string      `json:"roles" doc:"whose passwords the migration has set"`
	Proofs       []SecureProof `json:"proofs" doc:"empty unless the state is done"`

	Superuser    string   `json:"superuser,omitempty" doc:"the superuser whose password the operator holds"`
	Applications []string `json:"applications,omitempty" doc:"the roles without the superuser"`

	Next          []SecureTask `json:"next,omitempty" enum:"send-passwords,restore-logins,give-files" doc:"what the client does now: setLogins, one more setLogins, or createBundle"`
	AcceptsLogins bool         `json:"acceptsLogins,omitempty" doc:"the creator may call setLogins now"`
	FilesWork     bool         `json:"filesWork,omitempty" doc:"a bundle that is created now works at once, and after the last pass"`
}

// SecureProof is an attempt that every node refused.
type SecureProof struct {
	Attempt string    `json:"attempt" example:"no-login"`
	Title   string    `json:"title"`
	Nodes   int       `json:"nodes"`
	Time    time.Time `json:"time"`
}

// IsUnused reports whether a cluster has one node, which has had no client and has no keyspace of an application. A job may have
// written to such a keyspace before Cassandra's last start.
func (m Migrations) IsUnused(ctx context.Context, cluster string) (bool, error) {
	return state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) (bool, error) {
		seen, err := ring.Clients(ctx, q, cluster)
		isListed := len(seen.Looks) == 1 && seen.Looks[0].Unseen == "" && !seen.Looks[0].Truncated
		if err != nil || !isListed {
			return false, err
		}
		if slices.ContainsFunc(seen.Clients, isApplication) || len(seen.Brief(nil)) > 0 {
			return false, nil
		}

		ringTopology, err := ring.TopologyOf(ctx, q, cluster, m.Clock.Now())
		isOfUser := func(k topology.Keyspace) bool { return k.Name != topology.AuthKeyspace } // agents leave out Cassandra's others
		return len(ringTopology.Keyspaces) > 0 && !slices.ContainsFunc(ringTopology.Keyspaces, isOfUser), err
	})
}

// describeStages leaves out a stage that concerns only some members unless the run has it, because most rings have no use for it.
func (r *run) describeStages() (out []SecureStage) {
	s, level := r.Secure, r.Level
	if !r.Back && r.passInProgress() || r.Turning {
		level = max(level-1, 0)
	}

	for i := range stages {
		x := &stages[i]
		v := SecureStage{Name: x.name, Title: x.title, State: "pending", Back: x.wayBack(), WritesRoles: x.writesRoles,
			Optional: x.canBeAdded() && x.name != StageChosenAccess} // without it, a stranger's login may still work
		if x.name == StageEncryption && s.skips(StageClientCertificates) {
			v.Title = "require mutual TLS between nodes, and TLS from clients"
		}
		if x.name == StagePermissions && slices.Contains(r.Spec.OptionalStages, StageChosenAccess) {
			v.Title = "check permissions"
		}

		comesLast := x.name == StageRetire || x.name == StageChosenAccess
		areRolesDone := x.set == nil && s.RolesWritten && (!comesLast || s.RolesFinished)

		switch {
		case x.isRare && !r.has(x) && !slices.Contains(r.Spec.Skip, x.name):
			continue
		case s.skips(x.name), x.isAccessStage() && !r.has(x):
			v.State = "skipped"
		case r.allShow(x, level), slices.Contains(r.Spec.Seen, x.name), areRolesDone:
			v.State = "done"
		case !r.has(x):
			v.State = "skipped"
		}
		out = append(out, v)
	}
	return r.inOrderOfWork(out)
}

func (r *run) secureProgress() *SecureProgress {
	if r.Secure == nil {
		return nil
	}
	v := &SecureProgress{Windows: r.Spec.Windows, ByRack: r.Spec.ByRack, WholeRacks: r.Spec.WholeRacks, Stages: r.describeStages(),
		RolesWritten: r.Secure.RolesWritten, Roles: append([]string{}, r.Secure.Created...), Proofs: []SecureProof{}}
	v.Superuser = r.Secure.superuser()
	v.Applications = slices.DeleteFunc(slices.Clone(v.Roles), func(role string) bool { return role == v.Superuser })

	if r.State == Done {
		for _, name := range r.attempts() {
			v.Proofs = append(v.Proofs, SecureProof{name, attemptTitles[name], len(r.members), state.Time(r.Ended)})
		}
	}
	return v
}

func (d *draft) securePlan(p MigrationPlan) *SecurePlan {
	a := d.advise(p)
	v := &SecurePlan{Stages: d.describeStages(), Restarts: p.countRestarts(), Quiet: d.Spec.Quiet.String(), Warnings: a.warnings,
		Notes: a.notes, Clients: []SecureClient{}, HostNames: d.addedHostNames(), isIncomplete: len(blindNodes(d.facts, true)) > 0}
	v.brief = len(d.briefClients())
	v.Applications, v.AgentApplications = d.foundApplications()
	v.CanSkip, v.CanAdd = stageNames(func(*stage) bool { return true }), stageNames((*stage).canBeAdded)
	v.Keyspaces, v.KeepsLogins, v.IsFirst = d.topology.Names, d.keepsLogins(), d.isFirstSecuring()
	if d.roles != nil {
		v.Roles, v.HasSuperuser = d.roles.Names, d.roles.HasOwnSuperuser
		v.Keyspaces = append(slices.Clone(d.roles.Keyspaces), topology.AuthKeyspace)
	}
	v.Unchosen = d.unchosenLogins()

	impact := d.impactOnClients(d.members, nodeconfig.Encrypt, nodeconfig.Require)
	for _, c := range d.presentApplications() {
		v.Clients = append(v.Clients, SecureClient{c.Address, c.User, driverOf(c), d.needsOf(c, impact)})
	}

	at := slices.IndexFunc(d.history, func(x *run) bool { return x.Secure != nil })
	if at >= 0 && len(p.Passes)+len(p.Blockers) == 0 && d.addsNothingTo(d.history[at]) {
		v.SecuredBy, v.Stages = d.history[at].name, d.history[at].describeStages()
	}
	return v
}

func isApplication(c ring.Client) bool { return c.Driver != ring.ControllerDriver }

func (f facts) applications() []ring.Client {
	return slices.DeleteFunc(slices.Clone(f.clients().Clients), func(c ring.Client) bool { return !isApplication(c) })
}

// presentApplications leaves out the clients from before the ring asked for logins, which cannot connect in that way any more.
func (d *draft) presentApplications() []ring.Client {
	if slices.ContainsFunc(d.members, func(m *member) bool { return !m.Origin.HasLogins() }) {
		return d.applications()
	}
	return slices.DeleteFunc(d.applications(), func(c ring.Client) bool { return !isLoggedIn(c) })
}

// addsNothingTo reports whether a run without passes would leave roles and required protections as an earlier run did.
func (d *draft) addsNothingTo(earlier *run) bool {
	s := d.Secure
	if earlier.State != Done || slices.ContainsFunc(earlier.Secure.Skipped, s.runs) {
		return false
	}

	lostReplicas := s.runs(StageReplication) && d.requires(nodeconfig.RoleReplicas)
	rolesDiffer := d.roles != nil && len(d.roleStages()) > 0 || s.runs(StageRetire) || lostReplicas
	isForgotten := len(d.required) > len(d.cluster.Declared.Required) // after a restore, only the agents know some protections
	return !rolesDiffer && !isForgotten && !slices.ContainsFunc(d.cluster.Available(d.promised()), func(name string) bool { return !d.requires(name) })
}

func (r *run) needsOf(c ring.Client, impact clientImpact) []string {
	needs := []string{}
	if c.TLS == "" && impact.plaintext || c.TLS != "" && impact.tls != "" {
		need := "use TLS"
		if impact.certificate {
			need += " with a client certificate"
		}
		needs = append(needs, need)
	}
	if r.Secure.runs(StageLogins) && !isLoggedIn(c) {
		needs = append(needs, "log in with a role and a password")
	}
	if r.Secure.runs(StageRetire) && c.User == nodeconfig.DefaultRole {
		needs = append(needs, "log in with a role of its own")
	}
	return needs
}
