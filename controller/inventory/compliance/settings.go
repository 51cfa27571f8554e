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
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Baseline is the built-in profile that is enforced by default.
const Baseline = "baseline"

const defaultBudget = 5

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

// Profile is a profile as YAML. Only those that are not built in are stored.
type Profile struct {
	Name, Document string
	BuiltIn        bool
}

// Profiles declares a tenant's own profiles.
var Profiles = &stored.Kind[Profile]{
	Noun: "compliance profile", Collection: "complianceProfiles", Hint: "see `csm compliance profile list`",
	Table: "compliance_profiles", Max: 8, Readable: "Compliance profiles",
	Columns: func(p *Profile) stored.Columns {
		return stored.Columns{"name": &p.Name, "tenant": new(string), "document": &p.Document}
	},
	OnDelete: deleteAttestations,
	Created:  eventProfileSet, Updated: eventProfileSet, Deleted: eventProfileDelete,
	Reasons: stored.Reasons{Missing: "no-profile", TooMany: "too-many-profiles"},
}

func setProfile(a *state.Apply, c *clusterv1.SetComplianceProfile) error {
	sum := sha256.Sum256([]byte(c.Document))
	return Profiles.Put(a, stored.Change{Name: c.Name, Set: stored.Columns{"document": c.Document},
		Details: events.Values{"sha256": hex.EncodeToString(sum[:])}})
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
