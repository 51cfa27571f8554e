//go:build unix

package guard_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/observe"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// pages returns the errors that the controllers make of the node's files, while Cassandra runs on unchanged.
func (n *node) pages() (errors []health.Condition) {
	n.run()
	file, _, err := n.site.Read.Read(n.site.Config)
	n.must(err)

	facts := n.runner.Facts()
	facts.Running, facts.Guard, facts.Proofs = n.target.Protection.Model, n.Facts(), &agentv1.ProtectionProofs{}
	facts.Doors = &agentv1.DoorFacts{Overrides: n.runner.Overrides(), Listeners: observe.Listing{}.Facts(file)}

	reported := protection.Report{Name: "tenants/t/clusters/prod/nodes/n1", Connected: true, Running: true, Facts: facts}
	for _, c := range reported.Conditions(protection.Declared{Required: n.Required, Model: n.Model, Time: n.Declared.UnixMilli()}, n.view.Now) {
		if c.Severity == health.Error {
			errors = append(errors, c)
		}
	}
	return errors
}

func TestEachWayOfWeakeningANodePagesBeforeTheRestartAndItsRemedyEndsThat(t *testing.T) {
	const (
		yaml, script, options = "cassandra.yaml", nodeconfig.EnvFile, "jvm-server.options"
		jmx                   = "-Dcom.sun.management.jmxremote."
		repair                = "csm protection repair prod -T t"
	)
	guardLine := nodeconfig.EnvLines[nodeconfig.JMXClosed] + "\n"
	line := func(option string) string { return `JVM_OPTS="$JVM_OPTS ` + option + "\"\n" }

	for name, c := range map[string]struct {
		// The weakening replaces old by new. Without old, it puts new first.
		file, old, new string
		// message is a part of the page. byHand is a part of a remedy that tells a person to undo the change.
		message, byHand string
	}{
		"internode TLS":     {yaml, "internode_encryption: all", "internode_encryption: dc", "internode_encryption must be all", ""},
		"optional TLS":      {yaml, "optional: false", "optional: true", "optional must be false", ""},
		"client TLS":        {yaml, "enabled: true", "enabled: false", "client_encryption_options.enabled must be true", ""},
		"certificates":      {yaml, "require_client_auth: true", "require_client_auth: false", "require_client_auth must be true", ""},
		"logins":            {yaml, "com.example.LDAP", "AllowAllAuthenticator", "authenticator must be", ""},
		"permissions":       {yaml, "CassandraAuthorizer", "AllowAllAuthorizer", "authorizer must be CassandraAuthorizer", ""},
		"the audit log":     {yaml, "enabled: true\n  logger", "enabled: false\n  logger", "audit_logging_options.enabled must be true", ""},
		"a silent logger":   {yaml, "FileAuditLogger", "NoOpAuditLogger", "another logger than NoOpAuditLogger", ""},
		"a second CQL port": {yaml, "", "native_transport_port_ssl: 9142\n", "native_transport_port_ssl must be removed", ""},
		"remote JMX":        {script, guardLine, guardLine + line("-Dcassandra.jmx.remote.port=7199"), "CSM's line for jmx", ""},
		"the key exchange":  {script, nodeconfig.EnvLines[nodeconfig.PostQuantum], "", "CSM's line for post-quantum", ""},
		"the JVM's own JMX": {script, "", line(jmx + "port=7299 " + jmx + "authenticate=false"), "port 7299 (JMX)",
			"com.sun.management.jmxremote.port"},
		"the JVM's own JMX after CSM's line": {script, guardLine, guardLine + line(jmx+"port=7299 "+jmx+"authenticate=false"),
			"port 7299 (JMX)", "com.sun.management.jmxremote.port"},
		"Jolokia":    {script, "", line("-javaagent:/lib/jolokia.jar=host=0.0.0.0"), "port 8778 (Jolokia)", "host=127.0.0.1"},
		"a debugger": {options, "", "-agentlib:jdwp=server=y,address=*:1414\n", "with jvm-server.options", "remove the JVM option -agentlib:jdwp"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, false)
			write := func(file, text string) {
				n.must(os.WriteFile(filepath.Join(n.site.StoreFolder, file), []byte(text), 0o600))
			}

			model := *nodeconfig.FromProto(n.target.Protection.Model)
			model.JVM = nodeconfig.JVM{GuardJMX: true, PostQuantum: true}
			n.target.Protection.Required, n.target.Protection.Model = model.Protections(), model.Proto()
			write(script, model.JVM.Script(""))
			write(options, "")
			n.write(strings.Replace(securedByHand, "  <<: *tls\n", ownInternodeKeys, 1))
			if got := n.pages(); len(got) > 0 {
				t.Fatalf("the secured node: got %v, want no page", got)
			}

			before, err := os.ReadFile(filepath.Join(n.site.StoreFolder, c.file))
			n.must(err)
			write(c.file, strings.Replace(string(before), c.old, c.new, 1))

			got := n.pages()
			if len(got) != 1 || !got[0].Kind().Urgent || !strings.Contains(got[0].Message, c.message) {
				t.Fatalf("got %v, want one urgent page with %q", got, c.message)
			}

			switch page := got[0]; {
			case c.byHand == "" && page.Command.Line == repair:
				n.request()
			case c.byHand != "" && strings.Contains(page.Remedy, c.byHand):
				write(c.file, string(before))
			default:
				t.Fatalf("got the remedy %q, want %q or %q", page.Remedy, repair, c.byHand)
			}
			if got := n.pages(); len(got) > 0 {
				t.Errorf("after the remedy: got %v, want no page", got)
			}
		})
	}
}

const ownInternodeKeys = `  optional: false
  require_client_auth: true
  keystore: DIR/own.jks
  keystore_password: 'se: #cret'
  truststore: DIR/trust.jks
  truststore_password: 007007
`
