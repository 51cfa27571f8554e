package cassandra

import (
	"net/netip"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// DefaultJMXPort is that of Apache's cassandra-env.sh.
const DefaultJMXPort = 7199

// JMX describes how the management port is exposed.
type JMX struct {
	// Port is 0 where none is opened. Remote says that it is not bound to loopback.
	Port                           uint16
	Remote, TLS, ClientAuth, Login bool
	seen                           bool
	// agent is true if the JVM's own management agent listens. Cassandra then starts no JMX server.
	agent bool
	// keystoreOf and truststoreOf name the stores of the node whose files JMX uses.
	keystoreOf, truststoreOf string
	truststoreChanged        bool
}

func (j JMX) proto() *agentv1.JMXFacts {
	return &agentv1.JMXFacts{Seen: j.seen, Remote: j.Remote, Port: uint32(j.Port), Tls: j.TLS, ClientAuth: j.ClientAuth,
		Authenticated: j.Login,
		KeystoreOf:    j.keystoreOf, TruststoreOf: j.truststoreOf, TruststoreChanged: j.truststoreChanged}
}

// jvm is the property prefix of the JVM's own management agent. Cassandra's server reads some of these properties too.
const jvm = "com.sun.management.jmxremote."

// readJMX follows CassandraDaemon.maybeInitJmx and JMXServerUtils of 5.0.8.
//
// If com.sun.management.jmxremote.port is set, the JVM's own agent listens instead of Cassandra's server, with TLS and
// login on by default. Otherwise Cassandra listens on cassandra.jmx.remote.port or cassandra.jmx.local.port, with TLS
// and login off by default. A password file or login.config has no effect without authenticate=true.
func readJMX(args []string) JMX {
	set := map[string]string{}
	for _, a := range args {
		if k, v, ok := strings.Cut(strings.TrimPrefix(a, "-D"), "="); ok && strings.HasPrefix(a, "-D") {
			set[k] = v // the last one counts, as in the JVM
		}
	}
	on := func(key string, unsaid bool) bool {
		v, said := set[jvm+key]
		return strings.EqualFold(v, "true") || !said && unsaid
	}
	j := JMX{seen: true, ClientAuth: on("ssl.need.client.auth", false)}
	if n := parsePort(set[jvm+"port"]); n != 0 {
		j.Port, j.Remote, j.TLS, j.Login, j.agent = n, true, on("ssl", true), on("authenticate", true), true
		if b, err := netip.ParseAddr(set[jvm+"host"]); err == nil && b.IsLoopback() {
			j.Remote = false
		}
		return j
	}
	j.TLS, j.Login = on("ssl", false), on("authenticate", false)
	if n := parsePort(set["cassandra.jmx.remote.port"]); n != 0 {
		j.Port, j.Remote = n, true
		return j
	}
	// SslRMIServerSocketFactory takes no address, so with TLS the local port listens on all addresses.
	j.Port = parsePort(set["cassandra.jmx.local.port"])
	j.Remote = j.Port != 0 && j.TLS
	return j
}

func parsePort(s string) uint16 {
	n, _ := strconv.ParseUint(s, 10, 16)
	return uint16(n)
}

// jmx returns the instance's JMX settings. Since 6.0 they may be in cassandra.yaml (jmx_server_options,
// CASSANDRA-11695), and Cassandra does not start if the command line has them too. The JVM's own agent overrides both.
func (r *reader) jmx(top *snakeyaml.Mapping) JMX {
	j := r.inst.Process.JMX
	if !top.Has("jmx_server_options") || j.agent {
		return j
	}
	m := snakeyaml.AsMapping(top.Get("jmx_server_options"))
	if m == nil {
		r.notUnderstoodJMX(top.LineOf("jmx_server_options"), "jmx_server_options")
		return JMX{}
	}
	on := func(m *snakeyaml.Mapping, key string, absent bool) bool {
		v, ok := m.Boolean(key, absent)
		if !ok {
			r.notUnderstoodJMX(m.LineOf(key), key)
		}
		return v
	}
	before := len(r.inst.Findings)
	tls := snakeyaml.AsMapping(m.Get("jmx_encryption_options"))
	j = JMX{seen: true, Remote: on(m, "remote", false), Login: on(m, "authenticate", false), TLS: on(tls, "enabled", false)}
	switch strings.ToLower(tls.Text("require_client_auth", "")) {
	case "true", "yes", "on", "required":
		j.ClientAuth = true
	}
	port, ok := snakeyaml.Integer(m.Text("jmx_port", "7199"))
	if !ok || port < 0 || port > 65535 {
		r.notUnderstoodJMX(m.LineOf("jmx_port"), "jmx_port")
	}
	j.Port = uint16(port)
	if !on(m, "enabled", true) {
		j = JMX{seen: true}
	}
	if len(r.inst.Findings) > before {
		return JMX{} // report unknown rather than a partial result
	}
	j.Remote = j.Remote || j.TLS && j.Port != 0 // TLS binds to all addresses here too
	return j
}

// notUnderstoodJMX adds a finding that blocks nothing, because JMX does not affect the stores.
func (r *reader) notUnderstoodJMX(line int, key string) {
	r.add(Finding{Code: "not-understood", Severity: Error, Line: line,
		Message: "the value of " + key + " is not understood, so JMX is not judged",
		Remedy:  "write it as Cassandra's documentation does, or report the line"})
}
