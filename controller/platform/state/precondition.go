package state

import (
	"math"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Changed returns the refusal of a write that is based on an outdated read of the named resource.
func Changed(name string) *fault.Error {
	return fault.New(fault.Stale, "etag", "%s has changed since you read it", name).Do("read it again, then decide")
}

// checkPrecondition looks the resource up in the change feed. Its rows depend on batch boundaries, but its lines after
// changesAfter are the same on every controller.
func (b *batch) checkPrecondition(a *Apply) error {
	p := a.Envelope.Precondition
	if p == nil {
		return nil
	}
	if p.Revision < b.head.changesAfter {
		return Changed(p.Resource)
	}
	feed := feedReader{prefix: p.Resource, since: min(p.Revision, math.MaxInt64), limit: 1}
	if err := feed.read(a.ctx, b.w); err != nil {
		return err
	}
	if feed.add(parseFeed(string(b.feed))); len(feed.changes) > 0 {
		return Changed(p.Resource)
	}
	return nil
}
