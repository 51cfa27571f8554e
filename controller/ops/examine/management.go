package examine

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
)

const managementTopic = "management API"

// examineManagementAPI sends handshakes and GET requests, without a credential.
func (x *observer) examineManagementAPI(ctx context.Context, t Target) *listener.Result {
	return new(listener.Try(ctx, listener.Target{Host: t.Host, Port: t.Port, Expected: listener.ManagementAPI, Timeout: sessionFactor * x.Timeout}))
}

// judgeManagementAPI returns no problem unless Options.ManagementPort was set.
func (r *Report) judgeManagementAPI() []*Problem {
	p := &Problem{ID: "management-api-open", Severity: "critical", Title: "A node's management API obeys anyone",
		Fix: listener.ManagementAPI.Closing()}
	port := r.Cluster.managementPort

	for _, n := range r.Cluster.Nodes {
		switch result := n.management; {
		case result == nil || result.Access == listener.Guarded:
		case result.Access == listener.Open:
			p.Nodes, p.Evidence = append(p.Nodes, n.Name), appendNew(p.Evidence, result.Describe(port))
		case result.Detail == listener.NoConnection: // like a closed JMX port, it lets no stranger in from here
			r.addUnknown(managementTopic, fmt.Sprintf("port %d is closed from here", port))
		default:
			r.addUnknown(managementTopic, fmt.Sprintf("port %d does not answer like the management API", port))
			r.undecided = true
		}
	}

	if len(p.Nodes) == 0 {
		return nil
	}
	return []*Problem{p}
}
