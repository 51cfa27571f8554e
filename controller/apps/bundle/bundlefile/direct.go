package bundlefile

import (
	"encoding/json"
	"fmt"
	"time"
)

// The files here are for connections that go straight to the nodes. Their paths are relative to the unpacked folder.

func (c Contents) cqlshrc() []byte {
	var own string
	if len(c.Chain) > 0 {
		own = "usercert = cert\nuserkey = key\n"
	}

	out := fmt.Appendf(nil, `[connection]
hostname = %s
port = %s
ssl = true

[ssl]
certfile = ca.crt
%svalidate = true

[authentication]
credentials = credentials
`, c.Nodes[0].Host, c.Nodes[0].Port, own)
	if c.Keyspace != "" {
		out = fmt.Appendf(out, "keyspace = \"%s\"\n", c.Keyspace)
	}
	return out
}

// credentials returns the login of cqlsh, which no longer wants it in cqlshrc.
func (c Contents) credentials() []byte {
	return fmt.Appendf(nil, "[PlainTextAuthProvider]\nusername = %s\npassword = %s\n", c.Username, c.Password)
}

// javaConfig returns the configuration of the Java driver 4, in HOCON.
func (c Contents) javaConfig(storePassword string) []byte {
	var nodes []string
	for _, n := range c.Nodes {
		nodes = append(nodes, n.String())
	}
	out := fmt.Appendf(nil, `datastax-java-driver {
  basic.contact-points = %s
  basic.load-balancing-policy.local-datacenter = %s
  advanced.ssl-engine-factory {
    class = DefaultSslEngineFactory
    keystore-path = identity.jks
    keystore-password = %[3]s
    keystore-reload-interval = 1 minute
    truststore-path = trustStore.jks
    truststore-password = %[3]s
  }
`, hocon(nodes), hocon(c.Datacenter), hocon(storePassword))
	if c.Username != "" {
		out = fmt.Appendf(out, "  advanced.auth-provider {\n    class = PlainTextAuthProvider\n    username = %s\n    password = %s\n  }\n",
			hocon(c.Username), hocon(c.Password))
	}
	if c.Keyspace != "" {
		out = fmt.Appendf(out, "  basic.session-keyspace = %s\n", hocon(`"`+c.Keyspace+`"`))
	}
	return append(out, "}\n"...)
}

// hocon quotes a value. HOCON is a superset of JSON, and substitutes nothing inside quotes.
func hocon[T string | []string](value T) []byte {
	text, _ := json.Marshal(value) // strings always encode
	return text
}

func (c Contents) readme() []byte {
	use := "Give the zip file to your Cassandra driver as its Secure Connect Bundle."
	if c.Host == "" {
		use = "The cluster had no gateway when this file was made, so drivers cannot open it as a Secure Connect Bundle."
	}
	return fmt.Appendf(nil, `%s
It expires at %s, unless "csm app refresh" renews it.
Keep it secret: it gives access to the database.

%s

To connect straight to the nodes, unpack it and work in that folder:
  cqlsh        cqlsh --cqlshrc cqlshrc
  Java         java -Dconfig.file=application.conf ...
  all others   ca.crt, cert and key for TLS; username and password from config.json

If you made the private key yourself, add it as "key" (PEM, not encrypted), for Java as "identity.jks",
and for C# as "cert.pfx".
`, c.Title, c.ExpireTime.UTC().Format(time.RFC3339), use)
}
