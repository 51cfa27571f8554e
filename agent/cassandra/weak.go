package cassandra

import (
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// migrate begins the remedy for each weakness that a migration removes.
const migrate = "run `csm cluster secure`, or `csm migration plan` for TLS alone; or by hand, "

// weak reports settings that Cassandra accepts and an auditor does not.
func (r *reader) weak(top *snakeyaml.Mapping) {
	i := r.inst
	server, client := &i.Internode, &i.Client
	say := func(sev Severity, code string, line int, message, remedy string) {
		r.add(Finding{Code: code, Severity: sev, Line: line, Message: message, Remedy: remedy})
	}
	if !server.Enabled && !server.Unknown {
		say(Error, "internode-plaintext", server.Line, "links between nodes are not encrypted",
			migrate+"restart node by node after each step: 1. name a keystore and a truststore, set optional: true, "+
				"and wait until both files exist; 2. set internode_encryption: all; 3. set optional: false")
	}
	if server.Mode == "dc" || server.Mode == "rack" {
		say(Error, "internode-partly", server.Line,
			"internode_encryption: "+server.Mode+" leaves links inside unencrypted and lets every peer skip TLS",
			migrate+"restart node by node after each step: 1. set internode_encryption: all and optional: true; 2. set optional: false")
	}
	if i.NativeTransport && !client.Enabled && !client.Unknown {
		say(Error, "cql-plaintext", client.Line, "CQL is not encrypted",
			migrate+"in client_encryption_options, name a keystore and set enabled: true and optional: true; "+
				"once the file exists, restart node by node")
	}
	for _, s := range []*Section{server, client} {
		name := map[*Section]string{server: "server_encryption_options", client: "client_encryption_options"}[s]
		if !s.Enabled || s == client && !i.NativeTransport {
			continue
		}
		if s.Optional && s.Mode != "dc" && s.Mode != "rack" {
			say(Error, "optional", s.Line, name+" accepts plaintext beside TLS",
				migrate+"once all peers and clients use TLS, set optional: false and restart node by node")
		}
		if s.ClientAuth != "true" {
			severity, message := Warning, name+" lets anyone connect without a certificate"
			remedy := "once all who connect have a certificate with clientAuth, and the file that truststore names holds their CA, " +
				"set require_client_auth: true and restart node by node"
			if s == client && i.Authenticator == nodeconfig.Passwords { // a goal that operators choose
				severity, message = Info, name+" requires no certificate, so a password is enough to log in"
				remedy = "run `csm cluster secure --add client-certificates`; or, " + remedy
			}
			say(severity, "no-client-auth", s.Line, message, remedy)
		}
		for _, p := range s.Protocols {
			if p == "TLSv1" || p == "TLSv1.1" || strings.HasPrefix(p, "SSL") {
				say(Error, "old-protocol", s.Line, name+" accepts "+p,
					"once all peers and clients accept TLSv1.2, remove protocol, set accepted_protocols: [TLSv1.2, TLSv1.3], and restart node by node")
			}
		}
		r.ciphers(top, name)
	}
	r.fallback(server)
	if server.Enabled && !server.EndpointVerification {
		say(Warning, "no-endpoint-verification", server.Line,
			"a node takes any certificate of the CA for any peer: one stolen key can be every node",
			"set require_endpoint_verification: true once each certificate carries its node's addresses")
	}
	if client.Enabled && client.EndpointVerification {
		say(Warning, "client-endpoint-verification", client.Line, "each CQL client's certificate must carry its own source address",
			"turn require_endpoint_verification off in client_encryption_options, unless that is meant")
	}
	if port := i.OtherPorts.SecondCQL; port != 0 {
		say(Warning, "native-port-ssl", top.LineOf(secondCQLOption),
			fmt.Sprintf("%s moves TLS to port %d, and leaves native_transport_port without TLS", secondCQLOption, port),
			"set optional: true in client_encryption_options, move TLS clients to native_transport_port, and remove this option")
	}
}

func (r *reader) ciphers(top *snakeyaml.Mapping, name string) {
	m := snakeyaml.AsMapping(top.Get(name))
	list, ok := m.List("cipher_suites")
	if m == nil || !ok {
		return
	}
	for _, c := range list {
		for _, bad := range []string{"_NULL_", "_RC4_", "_3DES_", "_DES_", "_anon_", "_EXPORT_", "TLS_RSA_", "_MD5"} {
			if strings.Contains(c, bad) {
				r.add(Finding{Code: "weak-cipher", Severity: Error, Line: m.LineOf("cipher_suites"),
					Message: name + " accepts the cipher suite " + c,
					Remedy:  "once all peers and clients accept suites with ECDHE and GCM or CHACHA20, keep only those and restart node by node"})
				break
			}
		}
	}
}
