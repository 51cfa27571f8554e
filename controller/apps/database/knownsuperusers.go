package database

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/internal/clip"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CSM knows the superusers that a ring has when CSM first reads it with logins on, those that securing creates, and those that an
// operator accepts. Any other pages.

const knownSuperusersTable = `
CREATE TABLE database_known_superusers (
  cluster TEXT NOT NULL,
  role TEXT NOT NULL,
  since_ms INTEGER NOT NULL,
  PRIMARY KEY (cluster, role)
) STRICT, WITHOUT ROWID;`

const (
	// firstReading is among the known superusers once CSM has taken those that the ring had. No role has this name.
	firstReading = ""
	// forgetAfter gives a superuser time to be written. Later, one that the ring lacks is forgotten, so that its name pages again.
	forgetAfter = 10 * time.Minute
	// maxSuperuserName is the bound of the command.
	maxSuperuserName = 256
)

var (
	eventKnowSuperusers = events.Type{Name: "database.know-superusers", Severity: events.Low, Security: true,
		Doc: "The list of a ring's superusers that raise no alert has changed."}

	unknownSuperuser = health.Define(health.Kind{Type: "unknown-superuser", Scope: health.Cluster, Severity: health.Error, Advice: true,
		Exposes: true, Urgent: true, Check: health.CheckCassandra, Doc: "A login that CSM does not know has the rights of a superuser."})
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

// KnownSuperusers returns since when CSM knows each.
func (s *Service) KnownSuperusers(ctx context.Context, cluster string) (map[string]time.Time, error) {
	known := map[string]time.Time{}
	_, err := state.Select(ctx, s.Store, func(row state.Scanner) (role string, err error) {
		var since time.Time
		err = row.Scan(&role, state.Millis(&since))
		known[role] = since
		return role, err
	}, `SELECT role, since_ms FROM database_known_superusers WHERE cluster = ?`, cluster)
	return known, err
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
	known, err := s.KnownSuperusers(ctx, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the known superusers: %w", err)
	}
	choices, err := s.Choices(ctx, cluster)
	if err != nil {
		return nil, err
	}

	present := superusersOf(seen, personal)
	if _, hasFirst := known[firstReading]; !hasFirst {
		if err := s.KnowSuperusers(ctx, cluster, append(slices.Clone(present), firstReading), systemActor); err != nil {
			return nil, err
		}
		for _, name := range present {
			known[name] = seen.Time
		}
	}

	unknown, gone := compareSuperusers(present, known, choices, seen.Time)
	if len(gone) == 0 {
		return unknown, nil
	}
	return unknown, s.propose(ctx, cluster, systemActor, &clusterv1.SetKnownSuperusers{Cluster: cluster, Forgotten: gone})
}

// superusersOf returns the roles by which a client can act as a superuser, without CSM's own and the personal ones.
func superusersOf(seen Reading, personal []Role) (names []string) {
	own := map[string]bool{roles.SuperuserRole(seen.Ring.Manager): seen.Ring.HasSuperuser}
	for _, r := range personal {
		own[r.Name] = true
	}

	for _, name := range slices.Sorted(maps.Keys(seen.Ring.Roles)) {
		canAct := seen.Ring.Roles[name].Login || seen.Sessions[name] > 0
		if canAct && !own[name] && seen.Ring.IsSuperuser(name) {
			names = append(names, clip.Bytes(name, maxSuperuserName))
		}
	}
	return names
}

// compareSuperusers returns the first superusers that must page, and the first known ones that the ring has lost.
func compareSuperusers(present []string, known map[string]time.Time, choices map[string]Choice, now time.Time) (unknown, gone []string) {
	for _, name := range present {
		if _, isKnown := known[name]; !isKnown || choices[name].IsUnconfirmed {
			unknown = append(unknown, name)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(known)) {
		_, isPresent := slices.BinarySearch(present, name)
		if name != firstReading && !isPresent && now.Sub(known[name]) > forgetAfter {
			gone = append(gone, name)
		}
	}
	return unknown[:min(len(unknown), maxUnknown)], gone[:min(len(gone), maxUnknown)]
}

// superuserCondition has no message if CSM knows all superusers.
func (c Connection) superuserCondition() health.Condition {
	var names []string
	for _, name := range c.Status.UnknownSuperusers {
		names = append(names, fmt.Sprintf("%.128q", name))
	}
	if len(names) == 0 {
		return health.Condition{}
	}

	id := resource.Last(c.Cluster)
	condition := unknownSuperuser.On(Name(c.Cluster), "superusers that CSM does not know can read and change everything: %s", firstFew(names))
	condition.Affected, condition.Parts = len(names), strings.Join(names, "\n")
	return condition.Fix("drop each that you do not know in `csm db shell -c "+id+"`, and run {} for the others", "csm db accept ROLE -c "+id)
}

func applyKnownSuperusers(a *state.Apply, c *clusterv1.SetKnownSuperusers) (*clusterv1.Empty, error) {
	if _, err := ReadConnection(a.Context(), a.Querier(), c.Cluster); err != nil {
		return nil, err
	}

	for _, role := range c.Known {
		if _, err := a.Exec(`INSERT OR REPLACE INTO database_known_superusers VALUES (?, ?, ?)`, c.Cluster, role, a.Now.UnixMilli()); err != nil {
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
