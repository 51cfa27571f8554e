package database

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/apps/rights"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// CSM knows the superusers that a ring has when CSM first reads it with logins on, those that securing creates, and those that an
// operator accepts. Any other pages.

const knownSuperusersTable = `
CREATE TABLE database_known_superusers (
  cluster TEXT NOT NULL,
  role TEXT NOT NULL,
  PRIMARY KEY (cluster, role)
) STRICT, WITHOUT ROWID;`

const (
	// firstReading is among the known superusers once CSM has taken those that the ring had. No role has this name.
	firstReading = ""
	// maxSuperuserName is the bound of the command.
	maxSuperuserName = 256
)

var (
	eventKnowSuperusers = events.Type{Name: "database.know-superusers", Severity: events.Low, Security: true,
		Doc: "The list of a ring's superusers that raise no alert has changed."}

	unknownSuperuser = health.Define(health.Kind{Type: "unknown-superuser", Scope: health.Cluster, Severity: health.Error, Advice: true,
		Exposes: true, Urgent: true, Check: health.CheckCassandra, Doc: "A login that CSM does not know has the rights of a superuser, or can take them."})
)

// KnowSuperusers records that these roles may be superusers.
func (s *Service) KnowSuperusers(ctx context.Context, cluster string, names []string, actor string) error {
	if !s.Store.InForce(state.Release13) {
		return nil
	}

	for some := range slices.Chunk(names, 250) {
		if err := s.propose(ctx, cluster, actor, &clusterv1.SetKnownSuperusers{Cluster: cluster, Known: some}); err != nil {
			return fmt.Errorf("record the known superusers: %w", err)
		}
	}
	return nil
}

// findUnknownSuperusers leaves a ring alone until securing has turned its logins on, because any client can write roles before that.
func (s *Service) findUnknownSuperusers(ctx context.Context, cluster string, seen Reading) ([]string, error) {
	if !s.Store.InForce(state.Release13) || seen.Login == LoginNone {
		return nil, nil
	}
	if next, err := s.upcoming(ctx, cluster); err != nil || next.Logins {
		return nil, err
	}

	// A personal login is recorded before the ring gets it, so these records must be newer than the reading.
	personal, err := s.roles(ctx, `cluster = ? AND source = ?`, cluster, FromShell)
	if err != nil {
		return nil, err
	}
	known, err := state.SelectSet(ctx, s.Store, `SELECT role FROM database_known_superusers WHERE cluster = ?`, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the known superusers: %w", err)
	}
	choices, err := s.Choices(ctx, cluster)
	if err != nil {
		return nil, err
	}

	present := superusersOf(seen, personal)
	if !known[firstReading] {
		if err := s.KnowSuperusers(ctx, cluster, append(slices.Clone(present), firstReading), systemActor); err != nil {
			return nil, err
		}
		for _, name := range present {
			known[name] = true
		}
	}

	unknown, gone := compareSuperusers(present, known, choices)
	return unknown, s.forgetSuperusers(ctx, cluster, gone)
}

// forgetSuperusers lets these names page again. It spares them during a migration, which records its superuser before it writes it.
func (s *Service) forgetSuperusers(ctx context.Context, cluster string, gone []string) error {
	if len(gone) == 0 {
		return nil
	}

	running, err := state.Select(ctx, s.Store, state.Text, `SELECT cluster FROM ring_migrations WHERE cluster = ? AND end_ms = 0`, cluster)
	if err != nil || len(running) > 0 {
		return err
	}
	return s.propose(ctx, cluster, systemActor, &clusterv1.SetKnownSuperusers{Cluster: cluster, Forgotten: gone})
}

// superusersOf returns the logins that are superusers or can make themselves one, without CSM's own and the personal ones.
func superusersOf(seen Reading, personal []Role) (names []string) {
	own := map[string]bool{roles.SuperuserRole(seen.Ring.Manager): seen.Ring.HasSuperuser, seen.Ring.Manager: !seen.Ring.IsSuperuser(seen.Ring.Manager)}
	for _, r := range personal {
		own[r.Name] = true
	}

	// A missing authorizer and CVE-2025-23015 would make this true of most logins. Each has its own report.
	c := rights.Cluster{Roles: rights.Roles{ByName: seen.Ring.Roles, Permissions: seen.Ring.Permissions, Authorizer: true},
		Logins: map[string]rights.Login{}}
	for name, count := range seen.Sessions {
		c.Logins[name] = rights.Login{Sessions: count}
	}

	for _, e := range c.Ask(rights.Question{Permission: "MODIFY", Resource: roles.DataResource("system_auth", "roles")}) {
		if !own[e.Login] {
			names = append(names, clip.Bytes(e.Login, maxSuperuserName))
		}
	}
	return names
}

// compareSuperusers returns the first superusers that must page, and the first known ones that the ring has lost. present is sorted.
func compareSuperusers(present []string, known map[string]bool, choices map[string]Choice) (unknown, gone []string) {
	for _, name := range present {
		if !known[name] || choices[name].IsUnconfirmed {
			unknown = append(unknown, name)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(known)) {
		if _, isPresent := slices.BinarySearch(present, name); !isPresent && name != firstReading {
			gone = append(gone, name)
		}
	}
	return unknown[:min(len(unknown), maxUnknown)], gone[:min(len(gone), maxUnknown)]
}

// superuserCondition has no message if CSM knows all superusers.
func (c Connection) superuserCondition() health.Condition {
	names := c.Status.UnknownSuperusers
	if len(names) == 0 {
		return health.Condition{}
	}

	id := resource.Last(c.Cluster)
	condition := unknownSuperuser.On(Name(c.Cluster), "logins that CSM does not know as superusers can read and change everything: %s", firstQuoted(names))
	condition.Affected, condition.Parts = len(names), strings.Join(names, "\n")
	return condition.Fix("drop each that you do not know in `csm db shell -c "+id+"`, and run {} for the others", "csm db accept ROLE -c "+id).
		Via(health.OpenDatabase)
}

func applyKnownSuperusers(a *state.Apply, c *clusterv1.SetKnownSuperusers) (*clusterv1.Empty, error) {
	if _, err := ReadConnection(a.Context(), a.Querier(), c.Cluster); err != nil {
		return nil, err
	}

	for _, role := range c.Known {
		if _, err := a.Exec(`INSERT OR REPLACE INTO database_known_superusers VALUES (?, ?)`, c.Cluster, role); err != nil {
			return nil, fmt.Errorf("store the superuser %.128q: %w", role, err)
		}
	}
	for _, role := range c.Forgotten {
		if _, err := a.Exec(`DELETE FROM database_known_superusers WHERE cluster = ? AND role = ?`, c.Cluster, role); err != nil {
			return nil, fmt.Errorf("forget the superuser %.128q: %w", role, err)
		}
	}

	list := func(names []string) string {
		return clip.Ellipsis(strings.TrimSpace(strings.Join(names, " ")), maxProblem)
	}
	a.Touch(state.Updated, Name(c.Cluster))
	a.Record(eventKnowSuperusers.On(Name(c.Cluster)).With("known", list(c.Known)).With("forgotten", list(c.Forgotten)))
	return &clusterv1.Empty{}, nil
}
