package database

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A Choice is what the operator of `csm cluster secure` has decided about a login, or has yet to decide.
type Choice struct {
	// PasswordHash and Superuser are what the login must have when the last node asks for logins. Until then any client can
	// write others. The hash is empty on a ring that had logins.
	PasswordHash string `json:"-"`
	Superuser    bool   `json:"superuser,omitempty"`
	// Keyspaces are those that the operator has named. Without any, the login gets the default.
	Keyspaces []string `json:"keyspaces,omitempty"`
	// GrantTime is when the login got its keyspaces by name. It keeps all keyspaces until the nodes' caches have those.
	GrantTime time.Time `json:"grantTime,omitzero"`
	// IsUnconfirmed marks a login that a secured ring had, although no operator is known to have chosen it.
	IsUnconfirmed bool `json:"isUnconfirmed,omitempty"`
}

// storedChoice seals the hash, because a person may have picked the password.
type storedChoice struct {
	Choice
	SealedHash []byte `json:"sealedHash,omitempty"`
}

func choiceSealedFor(cluster, role string) string { return Name(cluster) + "/choices/" + role }

var (
	eventChoose = events.Type{Name: "database.choose-logins", Severity: events.Low, Security: true,
		Doc: "CSM recorded which logins of a ring an operator has chosen or confirmed."}

	securingOutdated = health.Define(health.Kind{Type: "securing-incomplete", Scope: health.Cluster, Severity: health.Warning,
		Advice: true, Check: health.CheckCassandra, Doc: "A secured cluster lacks a result that `csm cluster secure` gives by default."})
	unknownLogins = health.Define(health.Kind{Type: "unknown-logins", Scope: health.Cluster, Severity: health.Warning,
		Advice: true, Check: health.CheckCassandra, Doc: "A secured cluster has logins that no operator is known to have chosen."})
)

// Choices returns the choices about a cluster's logins, by role.
func (s *Service) Choices(ctx context.Context, cluster string) (map[string]Choice, error) {
	stored := map[string]storedChoice{}
	_, err := state.Select(ctx, s.Store, func(row state.Scanner) (role string, err error) {
		var text []byte
		var c storedChoice
		if err := row.Scan(&role, &text); err != nil {
			return role, err
		}
		err = json.Unmarshal(text, &c)
		stored[role] = c
		return role, err
	}, `SELECT role, choice FROM database_choices WHERE cluster = ?`, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the chosen logins of %s: %w", cluster, err)
	}

	choices := map[string]Choice{}
	for role, c := range stored {
		if len(c.SealedHash) > 0 {
			hash, err := s.deps.Keyring.Open(ctx, choiceSealedFor(cluster, role), c.SealedHash)
			if err != nil {
				return nil, err
			}
			c.PasswordHash = string(hash.Reveal())
		}
		choices[role] = c.Choice
	}
	return choices, nil
}

// SetChoices makes after the choices of a cluster. before is what Choices has returned.
func (s *Service) SetChoices(ctx context.Context, cluster string, before, after map[string]Choice, actor string) error {
	var changes []*clusterv1.DatabaseChoice
	for _, role := range slices.Sorted(maps.Keys(before)) {
		if _, stays := after[role]; !stays {
			changes = append(changes, &clusterv1.DatabaseChoice{Role: role})
		}
	}

	for _, role := range slices.Sorted(maps.Keys(after)) {
		c := storedChoice{Choice: after[role]}
		if old, found := before[role]; found && old.PasswordHash == c.PasswordHash && slices.Equal(encode(old), encode(c.Choice)) {
			continue
		}

		if c.PasswordHash != "" {
			sealed, err := s.deps.Keyring.SealFor(ctx, cluster, choiceSealedFor(cluster, role), keyring.NewSecret([]byte(c.PasswordHash)))
			if err != nil {
				return fmt.Errorf("seal the hash of %s: %w", role, err)
			}
			c.SealedHash = sealed
		}
		changes = append(changes, &clusterv1.DatabaseChoice{Role: role, Choice: encode(c)})
	}

	for _, some := range Batches(changes, sizeOf) {
		if err := s.propose(ctx, cluster, actor, &clusterv1.SetDatabaseChoices{Cluster: cluster, Choices: some}); err != nil {
			return err
		}
	}
	return nil
}

// MarkReviewed records that a ring has only the chosen access.
func (s *Service) MarkReviewed(ctx context.Context, cluster, actor string) error {
	return s.propose(ctx, cluster, actor, &clusterv1.SetDatabaseChoices{Cluster: cluster, Reviewed: true})
}

// Lacks says which defaults of `csm cluster secure` a ring does not have.
type Lacks struct {
	Superuser    bool `json:"superuser,omitempty"`
	ChosenAccess bool `json:"chosenAccess,omitempty"`
}

// Lacks judges a ring that CSM has read with its own role. A reviewed ring for which CSM keeps no superuser does without one on purpose.
func (s *Service) Lacks(ctx context.Context, cluster string, actual *roles.Ring) (Lacks, error) {
	if !s.Store.InForce(state.Release13) {
		return Lacks{}, nil
	}
	hash, err := s.SuperuserHash(ctx, cluster)
	if err != nil {
		return Lacks{}, fmt.Errorf("read CSM's superuser: %w", err)
	}
	reviews, err := state.Select(ctx, s.Store, state.Text, `SELECT cluster FROM database_reviews WHERE cluster = ?`, cluster)
	if err != nil {
		return Lacks{}, fmt.Errorf("read the review of %s: %w", cluster, err)
	}

	isSkipped := hash == "" && len(reviews) > 0
	return Lacks{Superuser: !actual.HasSuperuser && !isSkipped, ChosenAccess: len(reviews) == 0}, nil
}

// ConfirmLogins records that the operator knows these unconfirmed logins. The name of CSM's superuser confirms that it was dropped.
func (s *Service) ConfirmLogins(ctx context.Context, cluster string, logins []string, actor string) error {
	c, err := s.Connection(ctx, cluster)
	if err != nil {
		return err
	}
	before, err := s.Choices(ctx, cluster)
	if err != nil {
		return err
	}

	var superusers []string
	after, forgetsSuperuser := maps.Clone(before), false
	for _, role := range logins {
		if role == roles.SuperuserRole(c.Role) && c.Status.Lacks.Superuser {
			forgetsSuperuser = true
			continue
		}
		if slices.Contains(c.Status.UnknownSuperusers, role) {
			superusers = append(superusers, role)
		} else if !before[role].IsUnconfirmed {
			return fault.New(fault.NotFound, "no-unknown-login", "%.128q is no login that waits for a confirmation", role).
				Do("`csm db status` lists those")
		}
		delete(after, role)
	}

	if err := s.KnowSuperusers(ctx, cluster, superusers, actor); err != nil {
		return err
	}
	if forgetsSuperuser {
		if err := s.forgetSuperuser(ctx, cluster, actor); err != nil {
			return err
		}
	}
	if err := s.SetChoices(ctx, cluster, before, after, actor); err != nil || state.OnlyTries(ctx) {
		return err
	}
	return s.Survey(ctx, cluster)
}

// maxUnknown keeps a survey's status within its command. The others appear as these are confirmed.
const maxUnknown = 40

// inspectSecuring fills in what a secured ring lacks. It leaves that to a run that is securing the ring now.
func (s *Service) inspectSecuring(ctx context.Context, cluster string, actual *roles.Ring, status *Status) error {
	status.Lacks, status.UnknownLogins = Lacks{}, nil

	declared, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (protection.Declared, error) {
		return protection.Read(ctx, q, cluster)
	})
	if err != nil || !declared.Requires(nodeconfig.LoginsRequired) || !actual.TakesPasswords {
		return err
	}
	if next, err := s.upcoming(ctx, cluster); err != nil || next.Logins {
		return err
	}

	if status.Lacks, err = s.Lacks(ctx, cluster, actual); err != nil {
		return err
	}
	choices, err := s.Choices(ctx, cluster)
	status.UnknownLogins = firstUnknown(choices, actual)
	return err
}

// firstUnknown leaves out superusers, which have a list of their own.
func firstUnknown(choices map[string]Choice, actual *roles.Ring) (all []UnknownLogin) {
	for _, role := range slices.Sorted(maps.Keys(choices)) {
		isWaiting := choices[role].IsUnconfirmed && actual.Roles[role].Login
		if isWaiting && !actual.IsSuperuser(role) {
			all = append(all, UnknownLogin{Role: role})
		}
	}
	return all[:min(len(all), maxUnknown)]
}

// UnknownLogins returns the first logins that wait for a confirmation, the superusers first.
func (c Connection) UnknownLogins() (all []UnknownLogin) {
	for _, role := range c.Status.UnknownSuperusers {
		all = append(all, UnknownLogin{Role: role, Superuser: true})
	}
	return append(all, c.Status.UnknownLogins...)
}

// An UnknownLogin waits for an operator to confirm or drop it.
type UnknownLogin struct {
	Role      string `json:"role"`
	Superuser bool   `json:"superuser,omitempty"`
}

// securingConditions has no message where the ring lacks nothing.
func (c Connection) securingConditions() []health.Condition {
	var lacks, logins []string
	if c.Status.Lacks.ChosenAccess {
		lacks = append(lacks, "applications may use every keyspace, and CSM has not checked who chose the logins")
	}
	if c.Status.Lacks.Superuser {
		lacks = append(lacks, "CSM has no superuser of its own, so administrators share one password")
	}

	for _, l := range c.Status.UnknownLogins {
		logins = append(logins, fmt.Sprintf("%q", l.Role))
	}

	id, unknown := resource.Last(c.Cluster), unknownLogins.On(Name(c.Cluster), "")
	if len(logins) > 0 {
		unknown.Message = "logins that no operator is known to have chosen: " + firstFew(logins)
	}
	if len(logins) == maxUnknown {
		unknown.Message += "; others may appear as you confirm these"
	}

	remedy := "run {} with the passwords file"
	if !c.Status.Lacks.ChosenAccess {
		remedy += "; if you dropped it on purpose, run `csm db accept " + roles.SuperuserRole(c.Role) + " -c " + id + "`"
	}
	return []health.Condition{
		securingOutdated.On(Name(c.Cluster), "%s", strings.Join(lacks, "; ")).Fix(remedy, "csm cluster secure "+id).Via(health.SecureCluster),
		unknown.Fix("drop those that you do not know, and run {} for the others", "csm db accept ROLE -c "+id).Via(health.OpenDatabase),
	}
}

func applyChoices(a *state.Apply, c *clusterv1.SetDatabaseChoices) (*clusterv1.Empty, error) {
	if _, err := ReadConnection(a.Context(), a.Querier(), c.Cluster); err != nil {
		return nil, err
	}

	var names []string
	for _, choice := range c.Choices {
		query, args := `DELETE FROM database_choices WHERE cluster = ? AND role = ?`, []any{c.Cluster, choice.Role}
		if len(choice.Choice) > 0 {
			query, args = `INSERT OR REPLACE INTO database_choices VALUES (?, ?, ?)`, append(args, string(choice.Choice))
		}
		if _, err := a.Exec(query, args...); err != nil {
			return nil, fmt.Errorf("store the choice about %s: %w", choice.Role, err)
		}
		names = append(names, choice.Role)
	}

	a.Touch(state.Updated, Name(c.Cluster))
	a.Record(eventChoose.On(Name(c.Cluster)).With("roles", strings.Join(names, " ")))
	if !c.Reviewed {
		return &clusterv1.Empty{}, nil
	}
	_, err := a.Exec(`INSERT OR IGNORE INTO database_reviews VALUES (?)`, c.Cluster)
	return &clusterv1.Empty{}, err
}
