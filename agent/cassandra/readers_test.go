package cassandra_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func (f *folder) write(path, text string) {
	f.t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		f.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "TLS/", f.tls+"/")), 0o600); err != nil {
		f.t.Fatal(err)
	}
}

// runsWith starts a Cassandra, 100 seconds ago, whose options may name files as TLS/NAME.
func (f *folder) runsWith(options string) {
	f.runs("7", f.conf, append(strings.Fields(strings.ReplaceAll(options, "TLS/", f.tls+"/")), "-cp", f.conf)...)
	f.write(filepath.Join(f.proc, "uptime"), "1000.00 5.00\n")
	f.write(filepath.Join(f.proc, "7", "stat"), "7 (java (x)) S"+strings.Repeat(" 0", 18)+" 90000 0\n")
}

func TestJMXThatUsesTheStoresOfTheNodeIsRecognised(t *testing.T) {
	const (
		jmx   = " -Dcom.sun.management.jmxremote."
		tls   = "-Dcassandra.jmx.local.port=7199" + jmx + "ssl=true"
		auth  = jmx + "ssl.need.client.auth=true"
		files = " -Djavax.net.ssl.keyStore=TLS/ks.p12 -Djavax.net.ssl.trustStore=../tls/ts.p12"
	)
	for name, c := range map[string]struct {
		options, yaml string
		age           time.Duration // of the truststore
		want          string
	}{
		"both stores":             {options: tls + auth + files, age: time.Hour, want: "node node false"},
		"a newer truststore":      {options: tls + auth + files, want: "node node true"},
		"no client certificates":  {options: tls + files, want: "node  false"},
		"stores of its own":       {options: tls + auth + " -Djavax.net.ssl.keyStore=TLS/jmx.p12", want: "  false"},
		"the agent's config file": {options: jmx + "port=7199" + auth + jmx + "ssl.config.file=TLS/ssl.properties", want: "node  false"},
		"cassandra.yaml of 6.0": {want: "node node true", yaml: "jmx_server_options: {jmx_encryption_options: " +
			"{enabled: true, require_client_auth: true, keystore: ../tls/ks.p12, truststore: ../tls/ts.p12}}\n"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFolder(t)
			f.write(f.tls+"/ts.p12", "")
			f.write(f.tls+"/ssl.properties", "javax.net.ssl.keyStore = TLS/ks.p12\n")
			if err := os.Chtimes(f.tls+"/ts.p12", time.Time{}, time.Now().Add(-c.age)); err != nil {
				t.Fatal(err)
			}
			f.runsWith(c.options)
			i, findings := f.read(f.yaml() + c.yaml)
			x := i.Facts(true).Jmx
			if got := fmt.Sprint(x.KeystoreOf, " ", x.TruststoreOf, " ", x.TruststoreChanged); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if other := has(findings, "store-read-at-start"); other != nil {
				t.Errorf("JMX is reported twice: %s", other.Message)
			}
		})
	}
}

func TestOtherReadersOfTheStoresAreNamed(t *testing.T) {
	const tde = "transparent_data_encryption_options: {enabled: %v, key_provider: [{parameters: [{keystore: ../tls/ks.p12}]}]}\n"
	for name, c := range map[string]struct{ options, yaml, process, code, says string }{
		"none":                  {options: "-Dlog=TLS/other.p12", yaml: fmt.Sprintf(tde, false)},
		"the JVM's default":     {options: "-Djavax.net.ssl.trustStore=TLS/ts.p12", says: "-Djavax.net.ssl.trustStore"},
		"Jolokia":               {options: "-javaagent:/j.jar=keystorePassword=secret,keystore=TLS/ks.p12", says: "-javaagent:/j.jar"},
		"an exporter's config":  {options: "-javaagent:/e.jar=7070:TLS/exporter.yaml", says: "-javaagent:/e.jar"},
		"a plug-in":             {yaml: "role_manager: {class_name: L, parameters: {trust: ../tls/ts.p12}}\n", says: "role_manager"},
		"another program":       {process: "/opt/proxy\x00--keystore=TLS/ks.p12\x00", says: "proxy (option --keystore)"},
		"nodetool":              {process: "java\x00-Djavax.net.ssl.keyStore=TLS/ks.p12\x00org.apache.cassandra.tools.NodeTool\x00"},
		"keys for data at rest": {yaml: fmt.Sprintf(tde, true), code: "store-holds-data-keys"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFolder(t)
			f.write(f.tls+"/exporter.yaml", "httpServer:\n  ssl:\n    keyStore:\n      filename: \"TLS/ks.p12\"\n")
			f.write(filepath.Join(f.proc, "8", "cmdline"), c.process)
			f.runsWith(c.options)
			_, findings := f.read(f.yaml() + c.yaml)
			if got := strings.Join(blocking(findings), ","); got != c.code {
				t.Errorf("blocked by %q, want %q", got, c.code)
			}
			got := has(findings, "store-read-at-start")
			if (got != nil) != (c.says != "") ||
				got != nil && (!strings.Contains(got.Message, c.says) || strings.Contains(got.Message, "secret")) {
				t.Errorf("got %+v, want one that names %q", got, c.says)
			}
		})
	}
}
