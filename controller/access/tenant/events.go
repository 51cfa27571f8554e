package tenant

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

var (
	eventCreate = events.Type{Name: "tenant.create", Severity: events.Low,
		Doc: "A tenant was created, by itself or by a write that named it."}
	eventUpdate = events.Type{Name: "tenant.update", Doc: "The display name of a tenant changed."}
	eventQuota  = events.Type{Name: "tenant.set-quota", Doc: "The quota of a tenant changed."}
	eventState  = events.Type{Name: "tenant.set-state",
		Doc: "A request to suspend, resume or delete a tenant was refused or changed nothing."}
	eventOfState = map[State]events.Type{
		Suspended: {Name: "tenant.suspend", Severity: events.Medium, Security: true, Doc: "A tenant was suspended."},
		Active:    {Name: "tenant.resume", Severity: events.Low, Security: true, Doc: "The suspension of a tenant ended."},
		Deleted:   {Name: "tenant.delete", Severity: events.High, Security: true, Doc: "A tenant was deleted."},
	}
)

// Events lists the types of this package's audit events.
var Events = []events.Type{eventCreate, eventUpdate, eventQuota, eventState,
	eventOfState[Suspended], eventOfState[Active], eventOfState[Deleted]}

func (q Quota) values() events.Values {
	return events.Values{"clusters": fmt.Sprint(q.Clusters), "nodes": fmt.Sprint(q.Nodes), "authorities": fmt.Sprint(q.Authorities),
		"certificatesPerDay": fmt.Sprint(q.CertificatesPerDay), "requestsPerSecond": fmt.Sprint(q.RequestsPerSecond)}
}
