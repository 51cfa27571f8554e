// Package listener recognises what serves a TCP port of a Cassandra host, and tries whether it obeys a client without a login.
//
// Its attempts change nothing and carry no credential. They are handshakes, HTTP GET requests, one reading call of gRPC, and
// sessions of CQL and JMX that it closes at once. Only an answer counts as a refusal: a silent port is Unknown.
package listener

import (
	"cmp"
	"fmt"
	"slices"
)

// Service is what serves a port. It is empty if that is not known.
type Service string

// The services that Try recognises.
const (
	CQL       Service = "cql"
	Internode Service = "internode"
	JMX       Service = "jmx"
	Jolokia   Service = "jolokia"
	Debugger  Service = "debugger"
	Metrics   Service = "metrics"
	Sidecar   Service = "sidecar"
	// ManagementAPI is the Management API for Apache Cassandra, which cass-operator and K8ssandra run.
	ManagementAPI Service = "management-api"
	// Medusa is the gRPC service of the backup tool, which K8ssandra runs.
	Medusa Service = "medusa"
)

// Access is what a port gives a client without a login.
type Access string

// The values of Access. Try returns the first four.
const (
	// Open means control of the node, or its data.
	Open Access = "open"
	// Unknown means that the port was not examined, or gave no clear answer.
	Unknown Access = "unknown"
	// ReadOnly means metrics.
	ReadOnly Access = "read-only"
	// Guarded means that the port asks for a login or a certificate.
	Guarded Access = "guarded"
	// Main is the internode port or the first CQL port. The protections of a cluster cover them.
	Main Access = "main"
	// Local means that other hosts cannot reach the port.
	Local Access = "local"
)

// OnlyLoopback is the Detail of a Main port that other hosts cannot reach.
const OnlyLoopback = "it listens only on loopback"

// Compare orders the worse access first. A value of a later release counts as the worst.
func (a Access) Compare(b Access) int {
	worstFirst := []Access{Open, Unknown, ReadOnly, Guarded, Main, Local}
	return slices.Index(worstFirst, a) - slices.Index(worstFirst, b)
}

// Result is what is known of a port.
type Result struct {
	Service Service
	Access  Access
	// Detail says why Access is Unknown, or how the port is guarded. For a Main port it may be OnlyLoopback.
	Detail string
}

// A description holds the words for one service. closing tells a person how to end Open access.
type description struct{ title, closing string }

var descriptions = map[Service]description{
	CQL:       {"CQL", "remove native_transport_port_ssl from cassandra.yaml, or turn on logins"},
	Internode: {"internode", "set legacy_ssl_storage_port_enabled: false in cassandra.yaml"},
	JMX: {"JMX", "remove the JVM option that opens it (com.sun.management.jmxremote.port or cassandra.jmx.remote.port), " +
		"or set com.sun.management.jmxremote.authenticate=true"},
	Jolokia:       {"Jolokia", "give its -javaagent option host=127.0.0.1, or a user and a password"},
	Debugger:      {"a Java debugger", "remove the JVM option -agentlib:jdwp or -Xrunjdwp"},
	Metrics:       {"a metrics exporter", "if its metrics are secret, let only their readers reach it, such as Prometheus and Reaper"},
	Sidecar:       {"Cassandra Sidecar", "turn on access_control in sidecar.yaml"},
	ManagementAPI: {"the management API", "make it ask for client certificates (managementApiAuth; docs/guides/kubernetes.md#close-the-management-api)"},
	Medusa: {"Medusa", "make it ask for client certificates (medusa.serviceProperties.encryption in a K8ssandraCluster, " +
		"or tls_cert, tls_key and ca_cert under [grpc] in medusa.ini)"},
}

// Closing says which setting keeps the service from obeying without a login.
func (s Service) Closing() string {
	return cmp.Or(descriptions[s].closing, "give it a login, or bind it to loopback")
}

// Title names the service for people.
func (s Service) Title() string {
	return cmp.Or(descriptions[s].title, string(s), "an unknown service")
}

// IsJMX reports whether the service runs operations of JMX.
func (s Service) IsJMX() bool { return s == JMX || s == Jolokia }

// Describe returns a sentence about the port with this number, which is 0 if it is not known.
func (r Result) Describe(port uint16) string {
	state := "is not examined"
	switch r.Access {
	case Open:
		state = "gives control without a login"
	case ReadOnly:
		state = "serves metrics without a login"
	case Guarded:
		state = "refuses a client without a login"
	case Main:
		state = "is covered by the protections"
	case Local:
		state = "listens only on loopback"
	case Unknown:
	}

	text := fmt.Sprintf("port %d (%s) %s", port, r.Service.Title(), state)
	if port == 0 {
		text = r.Service.Title() + " " + state
	}
	if r.Detail != "" {
		text += ": " + r.Detail
	}
	return text
}

// IsSettled reports whether the port needs no attention.
func (r Result) IsSettled() bool { return r.Access == Guarded || r.Access == Main || r.Access == Local }

// Remedy says what a person must change on the host. It is empty for a settled port.
func (r Result) Remedy() string {
	switch {
	case r.IsSettled():
		return ""
	case r.Access == ReadOnly:
		return r.Service.Closing()
	case r.Access != Open:
		return "check that it asks for a login, or bind it to loopback"
	case r.Service == Sidecar:
		return r.Service.Closing() + ", and restart Sidecar"
	case r.Service == Medusa:
		return r.Service.Closing() + ", and restart Medusa"
	}
	return r.Service.Closing() + ", and restart Cassandra"
}
