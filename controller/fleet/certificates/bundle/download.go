package bundle

import (
	"crypto/sha256"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func applyLink(a *state.Apply, c *clusterv1.LinkBundleVersion) (*clusterv1.Empty, error) {
	b, v, err := readVersion(a, c.Name, c.Number)
	if err != nil {
		return nil, err
	}
	if err := b.CheckDownload(v, a.Now); err != nil {
		return nil, err
	}
	if len(c.LinkSha256) != sha256.Size {
		return nil, fault.New(fault.Invalid, "bad-link", "a link needs the SHA-256 of its token")
	}
	end := min(a.Now.UnixMilli()+c.LifetimeMs, v.EndTime.UnixMilli())
	if _, err := a.Exec(`UPDATE bundle_versions SET link_sha256 = ?, link_end_ms = ? WHERE bundle = ? AND number = ?`,
		c.LinkSha256, end, c.Name, c.Number); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, recordChange(a, b, versionEvent(linked, b, v).With("expireTime", state.Time(end).UTC().Format(time.RFC3339)))
}

// applyDownload makes a version active, and starts the overlap after which older versions end. So a renewal that is never
// downloaded ends no older version.
func applyDownload(a *state.Apply, c *clusterv1.DownloadBundleVersion) (*clusterv1.Empty, error) {
	b, v, err := readVersion(a, c.Name, c.Number)
	if err != nil {
		return nil, err
	}
	if err := b.CheckDownload(v, a.Now); err != nil {
		return nil, err
	}
	if len(c.LinkSha256) > 0 {
		if _, _, err := ByLink(a.Context(), a.Querier(), c.LinkSha256, a.Now); err != nil {
			return nil, err
		}
	}
	if _, err := a.Exec(`UPDATE bundle_versions SET state = 'active', downloaded_ms = ?, end_ms = not_after_ms, `+forgetFile+`
		WHERE bundle = ? AND number = ?`, a.Now.UnixMilli(), c.Name, c.Number); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`UPDATE bundle_versions SET end_ms = min(end_ms, ?) WHERE bundle = ? AND number < ?
		AND state IN ('waiting', 'active')`, a.Now.Add(v.Overlap).UnixMilli(), c.Name, c.Number); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, recordChange(a, b, versionEvent(downloaded, b, v))
}

// forgetFile is the part of an UPDATE that deletes a version's file and link.
const forgetFile = `sealed = x'', link_sha256 = x'', link_end_ms = 0`
