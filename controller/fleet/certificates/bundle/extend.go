package bundle

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CheckExtend returns an error unless a version may get a later certificate. A replaced version may not, or a leaked file
// could outlast the overlap.
func (b Bundle) CheckExtend(v Version, now time.Time) error {
	id := resource.Last(b.Name)
	switch {
	case b.Temporary():
		return b.CheckRenew()
	case v.State != Active || !now.Before(v.EndTime):
		return fault.New(fault.Conflict, "bundle-ended", "version %d of the bundle %s has ended", v.Number, id).
			Do("ask its owner %s for a new file", b.Owner)
	case v.Leaked, slices.ContainsFunc(b.Versions, func(o Version) bool { return o.Number > v.Number && !o.DownloadTime.IsZero() }):
		return fault.New(fault.Conflict, "bundle-replaced", "version %d of the bundle %s was replaced, and ends at %s", v.Number, id,
			v.EndTime.UTC().Format(time.RFC3339)).Do("put the newer file in its place, and restart the application")
	}
	return nil
}

// Extend gives a version another certificate, and returns the version's cluster and role. It runs in Apply, whose caller
// must extend that role.
func Extend(a *state.Apply, c *clusterv1.ExtendBundleVersion) (cluster, role string, err error) {
	b, v, err := readVersion(a, c.Name, c.Number)
	if err == nil {
		err = b.CheckExtend(v, a.Now)
	}
	if err != nil {
		return "", "", err
	}
	if v.Certificate != c.Previous {
		return "", "", state.Changed(c.Name)
	}
	anchors, err := json.Marshal(c.Anchors)
	if err != nil {
		return "", "", err
	}
	if _, err := a.Exec(`UPDATE bundle_versions SET certificate = ?1, authority = ?2, anchors = ?3, renew_ms = ?4, not_after_ms = ?5,
		end_ms = ?5 WHERE bundle = ?6 AND number = ?7`, c.Certificate, c.Authority, string(anchors), c.RenewAtMs, c.NotAfterMs,
		c.Name, c.Number); err != nil {
		return "", "", err
	}
	return b.Cluster, v.Role, recordChange(a, b, versionEvent(Extended, b, v).With("certificate", c.Certificate).
		With("expireTime", state.Time(c.NotAfterMs).UTC().Format(time.RFC3339)))
}
