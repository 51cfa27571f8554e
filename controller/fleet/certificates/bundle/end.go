package bundle

import (
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// SQL conditions on a version v. ?1 is the current time, ?2 the steady time minus keepEnded, and ?3 the steady time.
const (
	// overdue takes the expiry of a bundle in use from the steady time: its end drops the role and revokes the certificate for good.
	overdue = `v.state IN ('creating', 'waiting', 'active')
		AND v.end_ms <= iif(v.state = 'active' AND v.end_ms >= v.not_after_ms, ?3, ?1)`
	ended       = `v.state IN ('revoked', 'expired', 'failed')`
	forgettable = ended + ` AND v.end_ms <= ?2`
)

// expireBatch limits the bundles that one command changes.
const expireBatch = 100

// ender holds the handlers that end versions.
type ender struct{ endRole EndRole }

var endEvents = map[State]events.Type{Revoked: revoked, Expired: expired, Failed: abandoned}

func (e ender) applyRevoke(a *state.Apply, c *clusterv1.RevokeBundle) (*clusterv1.Empty, error) {
	b, err := Get(a.Context(), a.Querier(), c.Name)
	if err == nil && c.Number != 0 {
		_, err = b.Version(c.Number)
	}
	outcome := Revoked
	if c.Failure != "" {
		outcome = Failed
	}
	for _, v := range b.Versions {
		if err != nil || c.Number != 0 && c.Number != v.Number {
			continue
		}
		if v.State.Live() {
			err = e.endVersion(a, b, v, outcome, c.Failure)
		} else if outcome == Failed { // revoked during its creation, so the role may have been created since: end it again
			err = e.endRole(a, b.Cluster, v.Role, "bundle "+string(v.Outcome))
		}
	}
	return &clusterv1.Empty{}, err
}

// Revoke starts to end all versions of a bundle. It runs in Apply.
func Revoke(a *state.Apply, name string, endRole EndRole) error {
	_, err := ender{endRole}.applyRevoke(a, &clusterv1.RevokeBundle{Name: name})
	return err
}

// applyLeak counts the overlap from now and not from a download, so a leaked file ends even if its successor is never fetched.
func applyLeak(a *state.Apply, c *clusterv1.ReportBundleLeak) (*clusterv1.Empty, error) {
	b, _, err := readVersion(a, c.Name, c.Successor)
	if err != nil {
		return nil, err
	}

	for _, v := range b.Live() {
		if v.Number >= c.Successor {
			continue
		}

		end := min(v.EndTime.UnixMilli(), a.Now.UnixMilli()+c.OverlapMs)
		if v.State != Active { // no application can need it, and a download would move its end
			end = a.Now.UnixMilli()
		}
		if _, err := a.Exec(`UPDATE bundle_versions SET leaked = 1, end_ms = ? WHERE bundle = ? AND number = ?`, end, b.Name, v.Number); err != nil {
			return nil, fmt.Errorf("mark version %d of %s: %w", v.Number, b.Name, err)
		}
		if err := recordChange(a, b, versionEvent(leaked, b, v).With("expireTime", state.Time(end).UTC().Format(time.RFC3339))); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, nil
}

func (e ender) applyExpire(a *state.Apply, _ *clusterv1.ExpireBundles) (*clusterv1.Empty, error) {
	a.Routine()
	due, err := selectBundles(a.Context(), a.Querier(), overdue, a.Now.UnixMilli(), 0, a.SteadyNow().UnixMilli())
	if err != nil {
		return nil, err
	}
	for _, b := range due[:min(len(due), expireBatch)] {
		for _, v := range b.Versions {
			outcome, failure := Expired, ""
			if v.Leaked {
				outcome = Revoked
			} else if v.State == Creating {
				outcome, failure = Failed, "the controller stopped before the file was made"
			}
			if err := e.endVersion(a, b, v, outcome, failure); err != nil {
				return nil, err
			}
		}
	}
	return &clusterv1.Empty{}, pruneEnded(a)
}

func (e ender) endVersion(a *state.Apply, b Bundle, v Version, outcome State, failure string) error {
	if _, err := a.Exec(`UPDATE bundle_versions SET state = 'ending', outcome = ?, failure = ?, end_ms = ?, `+forgetFile+`
		WHERE bundle = ? AND number = ?`, string(outcome), failure, a.Now.UnixMilli(), b.Name, v.Number); err != nil {
		return err
	}
	if err := e.endRole(a, b.Cluster, v.Role, "bundle "+string(outcome)); err != nil {
		return err
	}
	a.Touch(state.Signalled, EndingSignal)
	return recordChange(a, b, versionEvent(endEvents[outcome], b, v).With("failure", failure))
}

func applyFinish(a *state.Apply, c *clusterv1.FinishBundleVersion) (*clusterv1.Empty, error) {
	b, v, err := readVersion(a, c.Name, c.Number)
	if err != nil || v.State != Ending {
		return &clusterv1.Empty{}, err
	}
	if _, err := a.Exec(`UPDATE bundle_versions SET state = outcome WHERE bundle = ? AND number = ?`, c.Name, c.Number); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`DELETE FROM bundle_versions WHERE bundle = ?1 AND number IN (SELECT number FROM bundle_versions v
		WHERE bundle = ?1 AND `+ended+` ORDER BY number DESC LIMIT -1 OFFSET ?2)`, c.Name, maxEnded); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, recordChange(a, b, versionEvent(finished, b, v).With("unrevocable", v.Unrevocable))
}

// pruneEnded deletes versions that ended long ago, and the bundles that then have none.
func pruneEnded(a *state.Apply) error {
	now, cutoff := a.Now.UnixMilli(), a.SteadyNow().Add(-keepEnded).UnixMilli()
	old, err := selectBundles(a.Context(), a.Querier(), forgettable, now, cutoff)
	if err != nil {
		return err
	}
	for _, b := range old[:min(len(old), expireBatch)] {
		if _, err := a.Exec(`DELETE FROM bundle_versions AS v WHERE `+forgettable+` AND bundle = ?3`, now, cutoff, b.Name); err != nil {
			return err
		}
		deleted, err := state.Affected(a.Exec(`DELETE FROM bundles WHERE name = ?1
			AND NOT EXISTS (SELECT 1 FROM bundle_versions WHERE bundle = ?1)`, b.Name))
		if err != nil {
			return err
		}
		if deleted > 0 {
			a.Touch(state.Deleted, b.Name)
		}
	}
	return nil
}
