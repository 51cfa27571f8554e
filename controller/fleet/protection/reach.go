package protection

import (
	"slices"

	"github.com/cassandra-security-manager/csm/internal/listener"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// The values of ClusterPort.Reach.
const (
	reachAnyone      = "anyone"
	reachUnknown     = "unknown"
	reachMetrics     = "metrics"
	reachCredentials = "credentials"
	reachNodes       = "nodes"
	reachLocal       = "local"
)

var widestFirst = []string{reachAnyone, reachUnknown, reachMetrics, reachCredentials, reachNodes, reachLocal}

// reach says who gets through the port on the node where that is easiest.
func (g portGroup) reach() string {
	widest := len(widestFirst) - 1
	for _, n := range g.nodes {
		widest = min(widest, slices.Index(widestFirst, n.reachOf(g.port)))
	}
	return widestFirst[widest]
}

func (n Node) reachOf(p port) string {
	switch {
	case p.Access == listener.Open:
		return reachAnyone
	case !n.Connected:
		return reachUnknown
	case p.Access == listener.Main && p.Service == listener.Internode:
		return n.reachOfInternode()
	case p.Access == listener.Main:
		return n.reachOfCQL()
	case p.Access == listener.ReadOnly:
		return reachMetrics
	case p.Access == listener.Guarded:
		return reachCredentials
	case p.Access == listener.Local:
		return reachLocal
	}
	return reachUnknown
}

func (n Node) reachOfInternode() string {
	switch {
	case n.lacksAny(tlschange.InternodeTLS, tlschange.InternodeCertificates):
		return reachAnyone
	case n.hasAll(tlschange.InternodeTLS, tlschange.InternodeCertificates, tlschange.NodesOnly):
		return reachNodes
	case n.hasAll(tlschange.InternodeTLS, tlschange.InternodeCertificates):
		return reachCredentials
	}
	return reachUnknown
}

// reachOfCQL takes a login for a barrier only if the default password is known to fail.
func (n Node) reachOfCQL() string {
	certificate := []string{tlschange.ClientTLS, tlschange.ClientCertificates}
	login := []string{tlschange.LoginsRequired, tlschange.NoDefaultPassword}

	switch {
	case n.hasAll(certificate...), n.hasAll(login...):
		return reachCredentials
	case n.lacksAny(certificate...) && n.lacksAny(login...):
		return reachAnyone
	}
	return reachUnknown
}

func (n Node) lacksAny(names ...string) bool { return slices.ContainsFunc(names, n.lacks) }

func (n Node) hasAll(names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		has, _ := n.has(name)
		return !has
	})
}
