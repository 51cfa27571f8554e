package compliance

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Baseline is the built-in profile that is enforced by default.
const Baseline = "baseline"

const (
	maxProfiles   = 8
	defaultBudget = 5
)

// Settings are a tenant's choices.
type Settings struct {
	// Enforced lists the built-in profiles whose rules raise findings. The tenant's own profiles always do.
	Enforced []string
	// Automatic lists the actions that run without a person. At most Budget of them start in 24 hours.
	Automatic []string
	Budget    int
	// StoppedBy names the failed remediation that has stopped the automatic ones.
	StoppedBy string
}

// SettingsName returns the resource name of a tenant's settings.
func SettingsName(tenant string) string { return resource.Tenant(tenant) + "/complianceSettings" }

// ReadSettings returns a tenant's settings, or the defaults.
func ReadSettings(ctx context.Context, q state.Querier, tenant string) (Settings, error) {
	s, enforced, automatic := Settings{Budget: defaultBudget}, Baseline, ""
	_, err := state.Found(q.QueryRowContext(ctx, `SELECT enforced, automatic, budget, stopped_by FROM compliance_settings
		WHERE tenant = ?`, tenant).Scan(&enforced, &automatic, &s.Budget, &s.StoppedBy))
	s.Enforced, s.Automatic = strings.Fields(enforced), strings.Fields(automatic)
	return s, err
}

func (s Settings) values() events.Values {
	return events.Values{"enforced": strings.Join(s.Enforced, " "), "automatic": strings.Join(s.Automatic, " "),
		"budget": strconv.Itoa(s.Budget)}
}

// changeSettings stores the settings after change, and returns them as they were before.
func changeSettings(a *state.Apply, tenant string, change func(*Settings)) (Settings, error) {
	old, err := ReadSettings(a.Context(), a.Querier(), tenant)
	if err != nil {
		return old, err
	}
	s := old
	change(&s)
	a.Touch(state.Updated, SettingsName(tenant))
	_, err = a.Exec(`INSERT OR REPLACE INTO compliance_settings VALUES (?,?,?,?,?)`,
		tenant, strings.Join(s.Enforced, " "), strings.Join(s.Automatic, " "), s.Budget, s.StoppedBy)
	return old, err
}

func setSettings(a *state.Apply, c *clusterv1.SetComplianceSettings) (*clusterv1.Empty, error) {
	next := Settings{Enforced: c.Enforced, Automatic: c.Automatic, Budget: int(c.Budget)}
	old, err := changeSettings(a, c.Tenant, func(s *Settings) { next.StoppedBy = s.StoppedBy; *s = next })
	a.Record(eventSettings.On(SettingsName(c.Tenant)).Changed(old.values(), next.values()))
	return &clusterv1.Empty{}, err
}

// ProfileName returns the resource name of a profile.
func ProfileName(tenant, id string) string {
	return resource.Tenant(tenant) + "/complianceProfiles/" + id
}

// StoredProfile is a tenant's own profile as YAML.
type StoredProfile struct{ ID, Document string }

// ReadProfiles returns a tenant's own profiles, sorted by ID.
func ReadProfiles(ctx context.Context, q state.Querier, tenant string) ([]StoredProfile, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (p StoredProfile, err error) {
		err = r.Scan(&p.ID, &p.Document)
		p.ID = resource.Last(p.ID)
		return p, err
	}, `SELECT name, document FROM compliance_profiles WHERE tenant = ? ORDER BY name`, tenant)
}

// NoProfile returns the error for a profile that does not exist.
func NoProfile(id string) error {
	return fault.New(fault.NotFound, "no-profile", "there is no compliance profile %.80q", id).Do("see `csm compliance profile list`")
}

func setProfile(a *state.Apply, c *clusterv1.SetComplianceProfile) (*clusterv1.Empty, error) {
	tenant := events.TenantOf(c.Name)
	var others, same int
	if err := a.QueryRow(`SELECT count(*) FILTER (WHERE name <> ?1), count(*) FILTER (WHERE name = ?1) FROM compliance_profiles
		WHERE tenant = ?2`, c.Name, tenant).Scan(&others, &same); err != nil {
		return nil, err
	}
	if others >= maxProfiles {
		return nil, fault.New(fault.Exhausted, "too-many-profiles", "a tenant has at most %d profiles of its own", maxProfiles).
			Do("merge two, or delete one")
	}
	verb := state.Updated
	if same == 0 {
		verb = state.Created
	}
	sum := sha256.Sum256([]byte(c.Document))
	a.Record(eventProfileSet.On(c.Name).With("sha256", hex.EncodeToString(sum[:])))
	a.Touch(verb, c.Name)
	_, err := a.Exec(`INSERT OR REPLACE INTO compliance_profiles VALUES (?,?,?)`, c.Name, tenant, c.Document)
	return &clusterv1.Empty{}, err
}

func deleteProfile(a *state.Apply, c *clusterv1.DeleteComplianceProfile) (*clusterv1.Empty, error) {
	n, err := state.Affected(a.Exec(`DELETE FROM compliance_profiles WHERE name = ?`, c.Name))
	if err == nil && n == 0 {
		err = NoProfile(resource.Last(c.Name))
	}
	a.Record(eventProfileDelete.On(c.Name))
	a.Touch(state.Deleted, c.Name)
	return &clusterv1.Empty{}, err
}

// Standing says when a tenant was last assessed, and which failure has stopped its automatic remediation.
type Standing struct {
	Assessed  time.Time
	StoppedBy string
}

// ReadStandings returns the standings of the assessed tenants by their IDs.
func ReadStandings(ctx context.Context, q state.Querier) (map[string]Standing, error) {
	all := map[string]Standing{}
	_, err := state.Collect(ctx, q, func(r state.Scanner) (tenant string, err error) {
		var ms int64
		var stoppedBy string
		err = r.Scan(&tenant, &ms, &stoppedBy)
		all[tenant] = Standing{state.Time(ms), stoppedBy}
		return tenant, err
	}, `SELECT r.tenant, r.finished_ms, coalesce(s.stopped_by, '') FROM compliance_runs r
		LEFT JOIN compliance_settings s ON s.tenant = r.tenant AND s.automatic <> ''`)
	return all, err
}
