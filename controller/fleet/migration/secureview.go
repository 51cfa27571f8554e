package migration

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/release"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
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

	// isIncomplete means that a node cannot list its clients.
	isIncomplete bool
}

// SecureStage is one result of securing a ring.
type SecureStage struct {
	Name  string `json:"name" example:"logins"`
	Title string `json:"title"`
	State string `json:"state" enum:"pending,done,skipped"`
	Back  string `json:"back" doc:"how to undo it"`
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
	Stages       []SecureStage `json:"stages"`
	RolesWritten bool          `json:"rolesWritten" doc:"setLogins has succeeded, and may be repeated"`
	Roles        []string      `json:"roles" doc:"whose passwords the migration has set"`
	Proofs       []SecureProof `json:"proofs" doc:"empty unless the state is done"`
}

// SecureProof is an attempt that every node refused.
type SecureProof struct {
	Attempt string    `json:"attempt" example:"no-login"`
	Title   string    `json:"title"`
	Nodes   int       `json:"nodes"`
	Time    time.Time `json:"time"`
}

// IsTrial reports whether a cluster has one node, which can list its clients and has seen none.
func (m Migrations) IsTrial(ctx context.Context, cluster string) (bool, error) {
	return state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) (bool, error) {
		seen, err := ring.Clients(ctx, q, cluster)
		isApplication := func(c ring.Client) bool { return c.Driver != ring.ControllerDriver }
		return len(seen.Looks) == 1 && seen.Looks[0].Unseen == "" && !slices.ContainsFunc(seen.Clients, isApplication), err
	})
}

func (r *run) describeStages() (out []SecureStage) {
	s, level := r.Secure, r.Level
	if !r.Back && r.passInProgress() || r.Turning {
		level--
	}
	for _, x := range stages {
		v := SecureStage{x.name, x.title, "pending", x.back}
		switch {
		case s.skips(x.name):
			v.State = "skipped"
		case r.allShow(x, func(m *member) tlschange.Settings { return *r.settingsAt(m, level) }),
			slices.Contains(r.Spec.Seen, x.name), x.shownBy == nil && s.RolesWritten && (x.name != StageRetire || s.RolesFinished):
			v.State = "done"
		}
		out = append(out, v)
	}
	return append(out, r.describeDoors(level)...)
}

func (r *run) secureProgress() *SecureProgress {
	if r.Secure == nil {
		return nil
	}
	v := &SecureProgress{Windows: r.Spec.Windows, Stages: r.describeStages(), RolesWritten: r.Secure.RolesWritten,
		Roles: append([]string{}, r.Secure.Created...), Proofs: []SecureProof{}}
	if r.State == Done {
		for _, name := range r.attempts() {
			v.Proofs = append(v.Proofs, SecureProof{name, attemptTitles[name], len(r.members), state.Time(r.Ended)})
		}
	}
	return v
}

// securePlan also blocks p while an agent has yet to list its clients for the first time.
func (r *run) securePlan(ctx context.Context, q state.Querier, p *MigrationPlan, roles *RingRoles, now time.Time) (*SecurePlan, error) {
	f, err := readFacts(ctx, q, r.Spec, now)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(f.clients.Looks, func(l ring.Look) bool { return l.Time.IsZero() && f.node(l.Node) != nil }) {
		p.Blockers = append(p.Blockers, checkingReason)
	}
	v := &SecurePlan{Stages: r.describeStages(), Quiet: r.Spec.Quiet.String(), Clients: []SecureClient{}}
	v.Restarts, v.isIncomplete = p.countRestarts(), len(blindNodes(f, true)) > 0
	v.Warnings = append(append([]string{}, p.Outages...), r.warnings(f)...)
	cluster, err := protection.ReadCluster(ctx, q, r.Spec.Cluster, now)
	if err != nil {
		return nil, err
	}
	p.fitToNodes(f)
	v.Warnings = append(v.Warnings, r.doorWarnings(cluster)...)
	v.Warnings = append(v.Warnings, p.scriptWarnings()...)

	ofSigner, err := r.signerWarnings(ctx, q)
	if err != nil {
		return nil, err
	}
	v.Warnings = append(v.Warnings, ofSigner...)

	impact := r.impactOnClients(tlschange.Encrypt, tlschange.Require)
	for _, c := range f.clients.Clients {
		if c.Driver != ring.ControllerDriver {
			v.Clients = append(v.Clients, SecureClient{c.Address, c.User, driverOf(c), r.needsOf(c, impact)})
		}
	}

	if r.Secure.runs(StageAudit) {
		if err := p.addDailyFiles(ctx, q); err != nil {
			return nil, err
		}
	}

	if err := r.addSideEffects(ctx, q, f, v); err != nil {
		return nil, err
	}

	if roles != nil {
		v.Roles = roles.Names
	} else if len(r.Spec.Seen) > 0 {
		v.Warnings = append(v.Warnings, "CSM cannot read the roles now, so it relies on the agents' last attempts to log in")
	}

	earlier, err := endedRuns(ctx, q, r.Spec.Cluster)
	i := slices.IndexFunc(earlier, func(x *run) bool { return x.Secure != nil })
	if i >= 0 && len(p.Passes)+len(p.Blockers) == 0 && r.addsNothing(f, earlier[i], roles != nil) {
		v.SecuredBy, v.Stages = earlier[i].name, earlier[i].describeStages()
	}
	return v, err
}

// addsNothing reports whether a run without passes would leave roles and required protections as an earlier run did.
func (r *run) addsNothing(f facts, earlier *run, rolesKnown bool) bool {
	if earlier.State != Done || slices.ContainsFunc(earlier.Secure.Skipped, r.Secure.runs) {
		return false
	}
	if !f.keepsProtections {
		return len(earlier.members) == len(r.members)
	}

	isNew := func(name string) bool { return !slices.Contains(f.required, name) }
	rolesDiffer := rolesKnown && len(r.Secure.roleStages()) > 0 || r.Secure.runs(StageRetire) ||
		r.Secure.runs(StageReplication) && slices.Contains(f.required, tlschange.RoleReplicas)
	return !rolesDiffer && !slices.ContainsFunc(r.promised(), isNew) && !f.isForgotten
}

func (r *run) needsOf(c ring.Client, impact clientImpact) []string {
	needs := []string{}
	if c.TLS == "" && impact.plaintext != "" || c.TLS != "" && impact.tls != "" {
		needs = append(needs, "use TLS with a client certificate")
	}
	if r.Secure.runs(StageLogins) && !isLoggedIn(c) {
		needs = append(needs, "log in with a role and a password")
	}
	if r.Secure.runs(StageRetire) && c.User == tlschange.DefaultRole {
		needs = append(needs, "log in with a role of its own")
	}
	return needs
}

func (r *run) warnings(f facts) (out []string) {
	warn := func(condition bool, format string, args ...any) {
		if text := fmt.Sprintf(format, args...); condition && !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	s := r.Secure
	warn(s.RetiresAgain, "the role cassandra is retired again at once: any client that uses it loses its access")
	warn(!s.Alone && s.runs(StageLogins) && s.skips(StageReplication),
		"unless system_auth is replicated in each data centre, each restart is an outage for some logins")
	for _, m := range r.members {
		n := f.node(m.node)
		warn(s.runs(StageLogins) && !f.isInSmallDatacenter(m.node) && protection.LoginsNeedQuorum(m.Origin.AuthReads, n.Version),
			"logins need two of three replicas, so two nodes down can be an outage even at ONE (docs/guides/secure.md#small-data-centres)")
		warn(!s.Alone && s.runs(StageCertificates) && m.Origin.HasLogins() && !m.Origin.Client.AcceptsTLS(),
			"CSM can replicate system_auth only after the nodes accept TLS; with fewer than three replicas, logins fail during that pass")
		warn(!m.Weakened && slices.ContainsFunc(n.Migration.GetProofs().GetProofs(), isLostAuditLog),
			"nodetool has turned off or filtered the audit log of %s; run `nodetool enableauditlog` there", resource.Last(n.Node))
		for _, o := range n.Migration.GetDoors().GetOverrides() {
			warn(m.Weakened, "on %s, %s", resource.Last(n.Node), o.Change)
		}
		warn(s.runs(StagePermissions) && exposesSystemAuth(n.Version),
			"on Cassandra %s a role with access to all keyspaces can make itself a superuser (CVE-2025-23015); upgrade it", n.Version)
	}
	if blind := blindNodes(f, true); len(blind) > 0 {
		warn(true, "the list of clients is incomplete: %s", blind[0].Message)
	}
	return out
}

func isLostAuditLog(p *agentv1.ProtectionProof) bool {
	return p.Name == tlschange.AuditLogOn && p.Result == agentv1.ProtectionResult_PROTECTION_RESULT_LOST
}

func exposesSystemAuth(version string) bool {
	v, known := release.Parse(version)
	return known && (v.Before(release.Release{Major: 4, Minor: 1, Patch: 8}) || v.Major == 5 && v.Before(release.Release{Major: 5, Patch: 3}))
}
