package examine

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
)

// fixFor returns the advice of a failed rule for its subject. byHand says that the rule's command does not do the same.
func fixFor(f failure) (fix string, byHand bool) {
	g := f.rule.Examine
	if f.node == nil {
		return g.Fix, false
	}

	applies := map[string]bool{
		safety.OnJMX:         f.port.Service == probe.JMX,
		safety.Before4:       f.node.before(4),
		safety.SecondCQLPort: f.node.tlsOnlyPort != 0,
		safety.NoOpLogger:    f.node.logsNothing,
	}
	for _, situation := range slices.Sorted(maps.Keys(g.FixIf)) {
		if applies[situation] {
			return g.FixIf[situation], situation != safety.Before4
		}
	}
	return g.Fix, false
}

// describeFailure words the evidence for a failed rule by what the node did, or returns "" if the rule's facts say it better.
func (c *Cluster) describeFailure(rule string, s subject) string {
	plaintext := func(service probe.Service) string {
		p := s.node.port(service)
		return map[probe.Encryption]string{probe.Plaintext: fmt.Sprintf("port %d has no TLS", p.target.Port),
			probe.Optional: fmt.Sprintf("port %d has TLS, but also lets a connection begin in plaintext", p.target.Port)}[p.Encryption]
	}

	switch rule {
	case "node-internode-encrypted":
		return plaintext(probe.Internode)
	case "node-client-encrypted":
		if n := s.node; n.tlsOnlyPort != 0 {
			return fmt.Sprintf("native_transport_port_ssl is %d, so port %d has no TLS", n.tlsOnlyPort, n.nativePort)
		}
		return plaintext(probe.CQL)
	case "node-authentication":
		if s.node.isAnonymous() {
			return fmt.Sprintf("port %d opened a session without asking for a login", s.node.cql.Port)
		}
	case "node-jmx-protected":
		if s.node.jmx.Authenticated {
			return fmt.Sprintf("port %d asks for a password without TLS", s.node.jmx.Port)
		}
		return fmt.Sprintf("port %d opened a session without a login; it can stop the node and erase tables", s.node.jmx.Port)
	case "node-audit-log":
		if s.node.logsNothing {
			return "its logger is " + noOpLogger
		}
		if s.node.Settings != nil {
			return auditSetting + " is false"
		}
	case "node-version":
		return "Cassandra " + s.node.Version
	case "certificate-from-ca":
		return "the certificate is self-signed"
	case "chain-name":
		problems, _ := s.facts["name_problems"].([]string)
		return strings.Join(problems, "; ")
	case "node-keys-private":
		return "several nodes serve the same key"
	case "endpoint-suites":
		return fmt.Sprintf("%s, such as %s", count(len(s.port.WeakSuites), "weak suite"), slices.Max(s.port.WeakSuites))
	case "ring-default-password":
		if c.DefaultLogin != nil {
			return "a login as cassandra with the password cassandra succeeded"
		}
		return "system_auth.roles holds a hash of the password cassandra"
	}
	return ""
}
