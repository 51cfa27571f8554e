package protection

import (
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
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

// The protections that make a port ask for a certificate or a login. A login counts only if the default password is known to fail.
var (
	nodeCertificate   = []string{nodeconfig.InternodeTLS, nodeconfig.InternodeCertificates}
	clientCertificate = []string{nodeconfig.ClientTLS, nodeconfig.ClientCertificates}
	clientLogin       = []string{nodeconfig.LoginsRequired, nodeconfig.NoDefaultPassword}
)

// protectionsOfPort lists what limits access through each main port.
var protectionsOfPort = map[listener.Service][]string{
	listener.Internode: slices.Concat(nodeCertificate, []string{nodeconfig.NodesOnly}),
	listener.CQL:       slices.Concat(clientCertificate, clientLogin, []string{nodeconfig.PermissionsChecked}),
}

// needs returns what all nodes ask of a client of a main port.
func (g portGroup) needs() (out []string) {
	if g.Access != listener.Main {
		return nil
	}

	allHave := func(names []string) bool {
		return !slices.ContainsFunc(g.nodes, func(n Report) bool { return !n.Connected || !n.hasAll(names...) })
	}
	certificate := clientCertificate
	if g.Service == listener.Internode {
		certificate = nodeCertificate
	}

	if allHave(certificate) {
		out = append(out, "certificate")
	}
	if g.Service == listener.CQL && allHave(clientLogin) {
		out = append(out, "login")
	}
	return out
}

// lost returns the titles of the required protections of a main port that some node lacks.
func (g portGroup) lost(required []string) (titles []string) {
	if g.Access != listener.Main {
		return nil
	}

	for _, r := range rules {
		applies := slices.Contains(required, r.Name) && slices.Contains(protectionsOfPort[g.Service], r.Name)
		if applies && slices.ContainsFunc(g.nodes, func(n Report) bool { return n.lacks(r.Name) }) {
			titles = append(titles, r.Title)
		}
	}
	return titles
}

// reach says who gets through the port on the node where that is easiest.
func (g portGroup) reach() string {
	widest := len(widestFirst) - 1
	for _, n := range g.nodes {
		widest = min(widest, slices.Index(widestFirst, n.reachOf(g.port)))
	}
	return widestFirst[widest]
}

func (n Report) reachOf(p port) string {
	switch {
	case p.Access == listener.Open:
		return reachAnyone
	case !n.Connected:
		return reachUnknown
	case p.Access == listener.Main && p.Detail == listener.OnlyLoopback:
		return reachLocal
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

func (n Report) reachOfInternode() string {
	switch {
	case n.lacksAny(nodeCertificate...):
		return reachAnyone
	case n.hasAll(nodeconfig.InternodeTLS, nodeconfig.InternodeCertificates, nodeconfig.NodesOnly):
		return reachNodes
	case n.hasAll(nodeCertificate...):
		return reachCredentials
	}
	return reachUnknown
}

func (n Report) reachOfCQL() string {
	switch {
	case n.hasAll(clientCertificate...), n.hasAll(clientLogin...):
		return reachCredentials
	case n.lacksAny(clientCertificate...) && n.lacksAny(clientLogin...):
		return reachAnyone
	}
	return reachUnknown
}

func (n Report) lacksAny(names ...string) bool { return slices.ContainsFunc(names, n.lacks) }

func (n Report) hasAll(names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		has, _ := n.has(name)
		return !has
	})
}
