package bundle

import (
	"encoding/hex"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func applyBegin(a *state.Apply, c *clusterv1.BeginBundleVersion) (*clusterv1.BegunBundleVersion, error) {
	old, err := Get(a.Context(), a.Querier(), c.Name)
	exists, kind := err == nil, renewed
	switch {
	case c.Spec != nil && (exists || fault.Is(err, fault.NotFound)):
		kind, err = created, insertBundle(a, c.Name, c.Spec, old)
	case exists:
		err = old.CheckRenew()
	}
	if err != nil {
		return nil, err
	}
	number := uint32(1)
	if exists {
		number = old.Newest().Number + 1
	}
	if _, err := a.Exec(`INSERT INTO bundle_versions (bundle, number, state, role, identity, login, unrevocable, client_key, overlap_ms,
		created_ms, end_ms) VALUES (?,?,'creating',?,?,?,?,?,?,?,?)`, c.Name, number, c.Role, c.Identity, c.Login, c.Unrevocable,
		state.Flag(c.ClientKey), c.OverlapMs, a.Now.UnixMilli(), a.Now.Add(createWithin).UnixMilli()); err != nil {
		return nil, err
	}
	b, v, err := readVersion(a, c.Name, number)
	if err != nil {
		return nil, err
	}
	return &clusterv1.BegunBundleVersion{Number: number, Role: c.Role}, recordChange(a, b, versionEvent(kind, b, v).With("owner", b.Owner).
		With("roles", strings.Join(b.Roles, ", ")).With("login", v.Login).With("unrevocable", v.Unrevocable))
}

// insertBundle creates a bundle. old is the bundle that had the name before, if any. Its versions stay, because their
// roles may still be ending.
func insertBundle(a *state.Apply, name string, s *clusterv1.BundleSpec, old Bundle) error {
	tenant, id := resource.Segment(name, "tenants"), resource.Last(name)
	if err := resource.CheckID("bundle", id); err != nil {
		return err
	}
	if name != Name(tenant, id) || resource.Segment(s.Cluster, "tenants") != tenant {
		return fault.New(fault.Refused, "wrong-tenant", "a bundle and its cluster must belong to the same tenant")
	}
	var count int
	if err := a.QueryRow(`SELECT count(*) FROM bundles WHERE tenant = ?`, tenant).Scan(&count); err != nil {
		return err
	}
	switch {
	case old.Name != "" && (old.Cluster != s.Cluster || old.Application != s.Application):
		return fault.New(fault.Conflict, "bundle-exists", "a bundle of another cluster or application has the ID %s", id).
			Do("choose another ID with --id")
	case len(old.Live()) > 0:
		return fault.New(fault.Conflict, "bundle-exists", "the bundle %s exists", id).
			Do("get a new file of it with `csm bundle renew %s`, or choose another ID with --id", id)
	case old.Name == "" && count >= maxPerTenant:
		return fault.New(fault.Exhausted, "too-many-bundles", "the tenant has %d bundles, which is the limit", count).
			Do("reuse the ID of a bundle that has ended; CSM forgets ended bundles after 90 days")
	}
	roles, err := json.Marshal(s.Roles)
	if err != nil {
		return err
	}
	_, err = a.Exec(`INSERT OR REPLACE INTO bundles VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?)`, name, tenant, s.Cluster, s.Application, s.Owner,
		string(roles), s.Keyspace, s.Datacenter, s.Gateway, s.ValidityMs, s.UntilMs, a.Now.UnixMilli(), int64(a.Index))
	return err
}

func applyComplete(a *state.Apply, c *clusterv1.CompleteBundleVersion) (*clusterv1.Empty, error) {
	b, v, err := readVersion(a, c.Name, c.Number)
	if err != nil {
		return nil, err
	}
	if v.State != Creating {
		return nil, fault.New(fault.Conflict, "bundle-ended", "the bundle %s was ended while it was being made", resource.Last(b.Name))
	}
	sums := make([]string, len(c.Anchors))
	for i, sum := range c.Anchors {
		sums[i] = hex.EncodeToString(sum)
	}
	anchors, err := json.Marshal(sums)
	if err != nil {
		return nil, err
	}
	if _, err := a.Exec(`UPDATE bundle_versions SET state = 'waiting', certificate = ?, authority = ?, anchors = ?, not_after_ms = ?,
		renew_ms = ?, end_ms = ?, sealed = ? WHERE bundle = ? AND number = ?`, c.Certificate, c.Authority, string(anchors), c.NotAfterMs,
		c.RenewAtMs, min(c.NotAfterMs, a.Now.Add(DownloadWithin).UnixMilli()), c.Sealed, c.Name, c.Number); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, recordChange(a, b, versionEvent(completed, b, v).With("certificate", c.Certificate).
		With("expireTime", state.Time(c.NotAfterMs).UTC().Format(time.RFC3339)))
}

// readVersion reads a bundle and one of its versions in Apply.
func readVersion(a *state.Apply, name string, number uint32) (Bundle, Version, error) {
	b, err := Get(a.Context(), a.Querier(), name)
	if err != nil {
		return b, Version{}, err
	}
	v, err := b.Version(number)
	return b, v, err
}

func versionEvent(t events.Type, b Bundle, v Version) events.Event {
	e := t.On(b.Name).With("version", strconv.Itoa(int(v.Number))).With("role", v.Role)
	if e.Related = []string{b.Cluster}; b.Application != "" {
		e.Related = append(e.Related, b.Application)
	}
	return e
}

// recordChange gives a changed bundle its new revision, and records the event.
func recordChange(a *state.Apply, b Bundle, e events.Event) error {
	verb := state.Updated
	if e.Type == created.Name {
		verb = state.Created
	}
	a.Touch(verb, b.Name)
	a.Record(e)
	_, err := a.Exec(`UPDATE bundles SET revision = ? WHERE name = ?`, int64(a.Index), b.Name)
	return err
}
