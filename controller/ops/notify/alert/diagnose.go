package alert

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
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
		c := health.Condition{Type: a.Type, Severity: health.Warning, Resource: a.Resource, Since: a.Created,
			Message: strings.TrimPrefix(a.Summary, DisplayName(a.Resource)+": "),
			Remedy:  "`csm notify alerts -o wide` lists the certificates; " + a.Remedy}
		if a.Severity >= events.High {
			c.Severity = health.Error
		}
		out = append(out, c)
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
		c := health.Condition{Type: NodeExpiry, Resource: node}
		switch {
		case cert.unread:
			if c.Severity = health.Warning; w.severity() >= events.High {
				c.Severity = health.Error
			}
			c.Message = fmt.Sprintf("the agent reads no certificate in store %s; the last one that it read %s", store, w.when())
			c.Remedy = "run `csm-agent inspect` on the node, and repair the store"
		case cert.NotAfter.Sub(now) > health.LeafWarning:
			c.Severity, c.Remedy = health.Info, "csm why "+resource.Short(node)
			c.Message = fmt.Sprintf("the certificate of store %s expires at %s", store, cert.NotAfter.UTC().Format(time.RFC3339))
		default:
			continue
		}
		out = append(out, c)
	}
	return out, err
}
