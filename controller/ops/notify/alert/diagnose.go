package alert

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Conditions returns the open expiry alerts as conditions, for the doctor.
func (t *ExpiryTracker) Conditions(ctx context.Context) (out []health.Condition, err error) {
	open, err := List(ctx, t.Store, "")
	if err != nil {
		return nil, err
	}
	ofStores := map[uint64]uint16{}
	for _, a := range open {
		if a.Type == NodeExpiry {
			maps.Copy(ofStores, a.levels())
		}
		if !isExpiry(a.Type) || a.Type == NodeExpiry {
			continue
		}
		message := strings.TrimPrefix(a.Summary, DisplayName(a.Resource)+": ")
		out = append(out, health.KindOf(a.Type).On(a.Resource, "%s", message).From(a.Created).WorstIf(a.Severity >= events.High).
			Fix("{} lists the certificates; "+a.Remedy, "csm notify alerts -o wide").Via(health.OpenChannels))
	}
	more, err := t.storeConditions(ctx, ofStores)
	return append(out, more...), err
}

// storeConditions returns the announced stores that the condition leaf-expires does not show. A threshold ahead of that condition
// is only a notice, because `csm check --warning` decides when a known expiry changes the exit code.
func (t *ExpiryTracker) storeConditions(ctx context.Context, announced map[uint64]uint16) (out []health.Condition, err error) {
	if len(announced) == 0 {
		return nil, nil
	}
	now, longest := t.Clock.Now(), time.Duration(slices.Max(slices.Collect(maps.Values(announced))))*time.Hour
	certs, err := t.onNodes(ctx, window{now: now, to: now.Add(longest)})
	for _, cert := range certs {
		level, known := announced[cert.key()]
		if _, due := warningOf(cert, []time.Duration{longest}, announced, now); !known || !due {
			continue
		}
		w, node, store := warning{cert, level}, resource.Parent(cert.Store), resource.Last(cert.Store)
		switch {
		case cert.unread:
			out = append(out, nodeExpiry.On(node, "the agent reads no certificate in store %s; the last one that it read %s",
				store, w.when()).As(health.Warning).WorstIf(w.severity() >= events.High).
				Fix("run {} on the node, and repair the store", "csm-agent inspect"))
		case cert.NotAfter.Sub(now) > health.LeafWarning:
			out = append(out, nodeExpiry.On(node, "the certificate of store %s expires at %s",
				store, duration.FormatTime(cert.NotAfter)).Run("csm why "+resource.Short(node)).Via(health.OpenNode))
		}
	}
	return out, err
}
