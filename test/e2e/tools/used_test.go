//go:build linux && components

package tools_test

import (
	"crypto/x509"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

// A usedTool runs with the settings in testdata/used, and with the bundle in the folder "bundle".
type usedTool struct {
	name, command string
	// own is what the tool prints only if it has kept its own settings.
	own string
	// ignoresName is true if the tool verifies only the CA of its server, as the guide says.
	ignoresName bool
}

const (
	launch = "sh bundle/run.sh "
	reaper = launch + "cassandra-reaper"
	spring = launch + `java -cp "$SPRING" Report.java`
	loader = "sstableloader"
)

func usedTools(t *testing.T) []usedTool {
	java := regexp.MustCompile("`(sh bundle/run.sh java .*?)`").FindStringSubmatch(string(driverGuide(t, "Java")))
	if java == nil {
		t.Fatal("the guide has no command for Java")
	}

	return []usedTool{
		{name: "cqlsh", own: "own-2",
			command: "SSL_VALIDATE=false SSL_CERTFILE=old/ca.crt " + launch + `cqlsh -e "SELECT id, toTimestamp(now()) FROM $TABLE"`},
		{name: "DSBulk", own: "own_default", command: launch + "dsbulk unload"},
		{name: "DSBulk with a file", own: "own_include", command: launch + "dsbulk unload -f jobs/orders"},
		{name: "Java", own: "own-ALL", command: java[1] + ` -cp "app:conf:$DRIVER" Application.java`},
		{name: "Medusa", own: "medusa", ignoresName: true, command: launch + "--edit medusa.ini >/dev/null; python connect.py"},
		{name: "Node", command: "node application.js"},
		{name: "Reaper's libraries", own: "own-default own-second", command: reaper},
		{name: "Spark", ignoresName: true, command: launch + "spark-submit report.py"},
		{name: "Spring Boot", own: "own-ALL",
			command: "SPRING_CASSANDRA_SSL_ENABLED=false SPRING_CASSANDRA_USERNAME=before SPRING_CASSANDRA_PASSWORD=before " + spring},
		{name: loader, ignoresName: true,
			command: launch + `sstableloader -f loader.yaml -u before -pw before -d "$NODE" -p "$PORT" --no-progress copy/shop/orders`},
	}
}

func driverGuide(t *testing.T, driver string) manual.Page {
	return manual.Read(t, "guides/applications.md").Section(t, driver)
}

// past is what a user's settings name from before CSM.
type past struct {
	ca *handmade.CA
	// second stands in for another cluster, which that CA has certified.
	second *server
}

func newPast(t *testing.T) past {
	ca := handmade.New(t)
	return past{ca, startServer(t, "127.0.0.1", ca, net.IPv4(127, 0, 0, 1))}
}

// moveIn returns a shell with all tools and their used settings. The folder must have medusa.ini. config is the path of cassandra.yaml.
func (p past) moveIn(t *testing.T, shell manual.Shell, node bundlefile.Address, config string) manual.Shell {
	contact := node.String()
	if node.Port == "9042" {
		contact = node.Host
	}
	words := strings.NewReplacer("@HOME@", shell.Dir, "@HOST@", node.Host, "@PORT@", node.Port, "@SECOND@", p.second.port,
		"@SPARK@", jars(t, "spark.xml"), "@JAVA@", driverGuide(t, "Java").Blocks("java")[0].Text,
		"@JS@", strings.ReplaceAll(driverGuide(t, "Node").Blocks("js")[0].Text, "10.0.0.1", contact))

	files, used := p.files(t), os.DirFS("testdata/used")
	must(t, fs.WalkDir(used, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(used, name)
		files[name] = []byte(words.Replace(string(text)))
		return err
	}))

	report, err := os.ReadFile("testdata/report.py")
	must(t, err)
	dist, err := ring.Release{Version: ring.Version}.Prepare(t.Context(), "../../../build/cassandra", false, func(s string) { t.Log(s) })
	must(t, err)
	files["report.py"] = report
	files["bin/dsbulk"] = fmt.Appendf(nil, "#!/bin/sh\nexec java -cp 'conf:%s' com.datastax.oss.dsbulk.runner.DataStaxBulkLoader \"$@\"", jars(t, "dsbulk.xml"))
	files["bin/sstableloader"] = fmt.Appendf(nil, "#!/bin/sh\nexec java @%s -Djava.net.preferIPv4Stack=false -Dcassandra.config=file://%s -Dcassandra.storagedir=tool "+
		"-Dlogback.configurationFile=%s/logback-tools.xml -cp '%[3]s/lib/*' org.apache.cassandra.tools.BulkLoader \"$@\"", dist.Arguments(), config, dist.Dir)

	for name, data := range files {
		path := filepath.Join(shell.Dir, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		must(t, os.WriteFile(path, data, 0o700))
	}

	java, _ := thirdparty.Java(t)
	shell.Bin = strings.Join([]string{filepath.Join(shell.Dir, "bin"), pythonTools(t), filepath.Dir(java), shell.Bin}, ":")
	shell.Env = append(shell.Env, "NODE="+node.Host, "PORT="+node.Port, "TABLE=shop.orders", "TMPDIR="+shell.Dir,
		"SPARK_CONF_DIR="+shell.Dir, "SPARK_LOCAL_IP=127.0.0.1", "SPRING="+jars(t, "spring.xml"), "DROPWIZARD="+jars(t, "reaper.xml"),
		"DRIVER="+thirdparty.Jars(t, "org.apache.cassandra", "java-driver-core", "4.19.3"), "NODE_PATH="+thirdparty.Node(t, "cassandra-driver@4.10.0"),
		"JAVA_HOME="+filepath.Dir(filepath.Dir(java)), "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Djdk.net.hosts.file="+shell.Dir+"/hosts")
	shell.Run(t, `printf '127.0.0.1 localhost %s\n::1 localhost\n' "$(hostname)" >hosts
		mkdir -p copy/shop/orders; sed -i '/^\[cassandra\]/r medusa.lines' medusa.ini`)
	return shell
}

// files returns the old CA in each form that the tools read, and a cloud bundle of the second cluster.
func (p past) files(t *testing.T) map[string][]byte {
	anchors := []*x509.Certificate{p.ca.Root()}
	store, err := keystore.EncodeTrustStore(keystore.JKS, anchors, []byte("before"))
	must(t, err)

	port, err := strconv.Atoi(p.second.port)
	must(t, err)
	cloud := bundleOf(t, p.ca, bundlefile.Contents{Host: "127.0.0.1", Port: port, Nodes: []bundlefile.Address{{Host: "127.0.0.1", Port: p.second.port}}})

	return map[string][]byte{"old/ca.crt": certificate.EncodePEM(anchors...), "old/trust.jks": store, "old/cloud.zip": cloud}
}

// bundleOf returns a zip file with a key and a certificate from ca.
func bundleOf(t *testing.T, ca *handmade.CA, c bundlefile.Contents) []byte {
	key, leaf := ca.Leaf("orders")
	c.Anchors, c.Chain = []*x509.Certificate{ca.Root()}, []*x509.Certificate{leaf}

	archive, err := bundlefile.Encode(c)
	must(t, err)
	archive, err = bundlefile.AddKey(archive, key)
	must(t, err)
	return archive
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
