package bundle

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Get returns one bundle.
func Get(ctx context.Context, q state.Querier, name string) (Bundle, error) {
	found, err := selectBundles(ctx, q, `b.name = ?`, name)
	if err != nil {
		return Bundle{}, err
	}
	if len(found) == 0 {
		return Bundle{}, fault.New(fault.NotFound, "no-bundle", "there is no bundle %.200q", resource.Last(name)).
			Do("`csm bundle list` shows them")
	}
	return found[0], nil
}

// OfTenant returns the bundles of a tenant, or of all tenants for "-", sorted by name.
func OfTenant(ctx context.Context, q state.Querier, tenant string) ([]Bundle, error) {
	if tenant == "-" {
		return selectBundles(ctx, q, `true`)
	}
	return selectBundles(ctx, q, `b.tenant = ?`, tenant)
}

// OfCluster returns the bundles of a cluster, sorted by name. It may be called in Apply.
func OfCluster(ctx context.Context, q state.Querier, cluster string) ([]Bundle, error) {
	return selectBundles(ctx, q, `b.cluster = ?`, cluster)
}

// ListOpen returns bundles with only those versions that have not ended.
func ListOpen(ctx context.Context, q state.Querier) ([]Bundle, error) {
	return selectBundles(ctx, q, `v.state IN ('creating', 'waiting', 'active', 'ending')`)
}

// ListEnding returns bundles with only those versions that are ending.
func ListEnding(ctx context.Context, q state.Querier) ([]Bundle, error) {
	return selectBundles(ctx, q, `v.state = 'ending'`)
}

// AnyDue reports whether ExpireBundles has something to do.
func AnyDue(ctx context.Context, q state.Querier, now, steady time.Time) (due bool, err error) {
	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM bundle_versions v WHERE `+overdue+`)
		OR EXISTS (SELECT 1 FROM bundle_versions v WHERE `+forgettable+`)`,
		now.UnixMilli(), steady.Add(-keepEnded).UnixMilli(), steady.UnixMilli()).Scan(&due)
	return due, err
}

// SealedFile returns the sealed file of a version. It is empty unless the version is waiting.
func SealedFile(ctx context.Context, q state.Querier, name string, number uint32) (sealed []byte, err error) {
	err = q.QueryRowContext(ctx, `SELECT sealed FROM bundle_versions WHERE bundle = ? AND number = ?`, name, number).Scan(&sealed)
	return sealed, err
}

// ByLink returns the version that a link downloads, given the SHA-256 of its token.
func ByLink(ctx context.Context, q state.Querier, sum []byte, now time.Time) (name string, number uint32, err error) {
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT bundle, number FROM bundle_versions
		WHERE link_sha256 = ? AND link_end_ms > ?`, sum, now.UnixMilli()).Scan(&name, &number))
	if err == nil && !found {
		err = fault.New(fault.NotFound, "no-link", "this link is unknown, has expired or was already used").
			Do("ask the owner of the bundle for a new link")
	}
	return name, number, err
}

// selectBundles reads the versions v of bundles b that match a condition.
func selectBundles(ctx context.Context, q state.Querier, where string, args ...any) (out []Bundle, err error) {
	leaked := "false"
	if on, err := state.InForce(ctx, q, state.Release13); err != nil {
		return nil, err
	} else if on {
		leaked = "v.leaked"
	}

	rows, err := state.Collect(ctx, q, scanBundle, `SELECT b.name, b.cluster, b.application, b.owner, b.roles, b.keyspace, b.datacenter,
		b.gateway, b.validity_ms, b.until_ms, b.created_ms, b.revision,
		v.number, v.state, v.outcome, v.failure, v.role, v.identity, v.login, v.unrevocable, v.client_key, v.certificate, v.authority,
		v.anchors, v.overlap_ms, v.created_ms, v.downloaded_ms, v.renew_ms, v.not_after_ms, v.end_ms, `+leaked+`
		FROM bundles b JOIN bundle_versions v ON v.bundle = b.name WHERE `+where+` ORDER BY b.name, v.number`, args...)
	for _, b := range rows {
		if last := len(out) - 1; last >= 0 && out[last].Name == b.Name {
			out[last].Versions = append(out[last].Versions, b.Versions...)
		} else {
			out = append(out, b)
		}
	}
	return out, err
}

// scanBundle reads a bundle with one version.
func scanBundle(r state.Scanner) (b Bundle, err error) {
	var v Version
	var roles, anchors []byte
	var validity, until, created, overlap, begun, downloaded, renew, notAfter, end int64
	err = r.Scan(&b.Name, &b.Cluster, &b.Application, &b.Owner, &roles, &b.Keyspace, &b.Datacenter,
		&b.Gateway, &validity, &until, &created, &b.Revision,
		&v.Number, &v.State, &v.Outcome, &v.Failure, &v.Role, &v.Identity, &v.Login, &v.Unrevocable, &v.ClientKey, &v.Certificate,
		&v.Authority, &anchors, &overlap, &begun, &downloaded, &renew, &notAfter, &end, &v.Leaked)
	if err != nil {
		return b, err
	}
	err = errors.Join(json.Unmarshal(roles, &b.Roles), json.Unmarshal(anchors, &v.Anchors))
	b.Validity, b.Until, b.CreateTime = time.Duration(validity)*time.Millisecond, state.Time(until), state.Time(created)
	v.Overlap, v.CreateTime, v.DownloadTime = time.Duration(overlap)*time.Millisecond, state.Time(begun), state.Time(downloaded)
	v.RenewTime, v.NotAfter, v.EndTime = state.Time(renew), state.Time(notAfter), state.Time(end)
	b.Versions = []Version{v}
	return b, err
}
