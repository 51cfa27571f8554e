//go:build linux && components

package tools_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

// site is a plaintext ring, and tools whose own settings know nothing of CSM. Each node has all rows.
type site struct {
	*plainring.System
	t *testing.T
	// shell is on the first node, outside the folders of the bundles.
	shell manual.Shell
	// launcher stands before each tool but Medusa. loaderOptions are those of sstableloader.
	launcher, loaderOptions string
	// orders are the rows of the table.
	orders []string
}

// newSite starts two nodes, because a rotation needs a peer that verifies each node. Its agents do not find Medusa.
func newSite(t *testing.T) *site {
	s := startSite(t, plainring.Options{Dir: t.TempDir(), Nodes: 2, Seeds: 2})
	s.setUpJavaTools(s.Ring.Nodes[0])
	return s
}

// startSite has only Medusa and cqlsh.
func startSite(t *testing.T, o plainring.Options) *site {
	python, dir := pythonTools(t), o.Dir
	o.Bin, o.Cache, o.Controllers, o.Env, o.JVM = programs.Dir(t), "../../../build/cassandra", 1, true, ring.QuickRestarts
	o.Say = func(text string) { t.Log(text) }
	system, err := plainring.Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(system.Close)

	s := &site{System: system, t: t}
	java, _ := thirdparty.Java(t)
	node := s.Ring.Nodes[0]
	s.shell = manual.Shell{Dir: dir, Bin: strings.Join([]string{filepath.Join(dir, "bin"), s.Bin, python, filepath.Dir(java)}, ":"),
		Env: append(s.Command(t.Context()).Env, "NODE="+node.Address.String(), "SPARK_CONF_DIR="+dir, "SPARK_LOCAL_IP=127.0.0.1",
			"TMPDIR="+dir, "JAVA_HOME="+filepath.Dir(filepath.Dir(java)), "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"),
		// Medusa streams to its own host name.
		Enter: []string{"unshare", "--uts", "sh", "-c", `hostname "$NODE" && exec "$@"`, "-"}}

	driver := s.Login(nil, "cassandra", "cassandra") // Cassandra creates that role a while after its start
	s.must(controllers.Eventually(t.Context(), time.Minute, func() error { return plainring.Connects(driver) }))
	s.must(plainring.Exec(driver,
		fmt.Sprintf(`CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': %d}`, o.Nodes),
		`CREATE TABLE shop.orders (id text PRIMARY KEY)`))
	s.setUpMedusa(node)
	return s
}

func (s *site) setUpMedusa(node *ring.Node) {
	// The harness names the data folder in a property, which Medusa cannot see.
	s.run(fmt.Sprintf("echo 'data_file_directories: [%s/data/data]' >>%s", node.Dir, node.Config))
	s.write("medusa.ini", fmt.Sprintf(`[cassandra]
config_file = %s
nodetool_executable = %s
; Only Apache's script takes options of the JVM.
nodetool_flags =
resolve_ip_addresses = False
use_sudo = False

[storage]
storage_provider = local
base_path = %s
bucket_name = medusa
`, node.Config, node.Nodetool, s.Dir))
}

func (s *site) setUpJavaTools(node *ring.Node) {
	s.write("bin/sstableloader", "#!/bin/sh\nexec "+strings.Join(node.Loader(`"$@"`), " "))
	s.write("bin/dsbulk", fmt.Sprintf("#!/bin/sh\nexec java -cp '%s' com.datastax.oss.dsbulk.runner.DataStaxBulkLoader \"$@\"", jars(s.t, "dsbulk.xml")))

	s.write("spark-defaults.conf", fmt.Sprintf("spark.driver.extraClassPath %s\nspark.cassandra.connection.host %s\n"+
		"spark.master local[1]\nspark.ui.enabled false\nspark.local.dir %s\n", jars(s.t, "spark.xml"), node.Address, s.Dir))

	// A busy machine can miss the driver's default limits.
	s.write("application.properties", fmt.Sprintf("spring.cassandra.contact-points=%s\nspring.cassandra.local-datacenter=dc1\n"+
		"spring.cassandra.username=before\nspring.cassandra.password=before\nspring.cassandra.request.consistency=all\n"+
		"spring.cassandra.request.timeout=1m\nspring.cassandra.connection.init-query-timeout=1m\n", node.Address))
	s.write("dsbulk.conf", "dsbulk.schema { keyspace = shop, table = orders }\n")

	s.must(os.CopyFS(filepath.Join(s.Dir, "source"), os.DirFS("testdata")))
	s.shell.Env = append(s.shell.Env, "SHOP=classes:"+jars(s.t, "spring.xml"))
	s.run(`javac -proc:none -cp "$SHOP" -d classes source/Shop.java`)
}

// useTools has Spring Boot write a new row. Each other tool must then read or restore all rows.
func (s *site) useTools(moment string) {
	s.t.Helper()
	began, order := time.Now(), fmt.Sprintf("order-%d-%s", len(s.orders), moment)
	s.orders = append(s.orders, order)

	s.run(s.launcher + ` java -cp "$SHOP" shop.Shop ` + order)
	s.printsOrders("Spark", s.launcher+" spark-submit source/report.py")
	s.printsOrders("DSBulk", s.launcher+` dsbulk unload -f dsbulk.conf -h "$NODE"`)

	medusa := "medusa --config-file medusa.ini "
	s.run(medusa + "backup --backup-name " + order)
	s.restores("Medusa", medusa+"restore-node --use-sstableloader --no-verify --remote --keep-auth --table shop.orders --temp-dir . --backup-name "+order)

	s.run(`rm -rf copy; mkdir -p copy/shop/orders; cp medusa/"$NODE"/data/shop/orders-*/* copy/shop/orders`)
	s.restores("sstableloader", s.loaderCommand())
	s.t.Logf("%s: used all tools in %.0f s", moment, time.Since(began).Seconds())
}

func (s *site) loaderCommand() string {
	return s.launcher + ` sstableloader -d "$NODE" --no-progress ` + s.loaderOptions + " copy/shop/orders"
}

// restores empties the table, and checks that a command brings all rows back.
func (s *site) restores(tool, command string) {
	s.t.Helper()
	if out := s.run(s.cqlsh("TRUNCATE shop.orders; SELECT id FROM shop.orders")); !strings.Contains(out, "(0 rows)") {
		s.t.Fatalf("before the restore by %s: got %s, want no rows", tool, out)
	}

	s.run(command)
	s.printsOrders("cqlsh after the restore by "+tool, s.cqlsh("SELECT id FROM shop.orders"))
}

func (s *site) cqlsh(statements string) string {
	return fmt.Sprintf(`%s cqlsh "$NODE" --connect-timeout 60 --request-timeout 60 -e 'CONSISTENCY ALL; %s'`, s.launcher, statements)
}

func (s *site) printsOrders(tool, command string) {
	s.t.Helper()
	out := s.run(command)
	for _, order := range s.orders {
		if !slices.Contains(strings.Fields(out), order) {
			s.t.Fatalf("%s: got %s, want the row %s", tool, out, order)
		}
	}
}

func (s *site) run(script string) string {
	s.t.Helper()
	return s.shell.Run(s.t, script)
}

func (s *site) write(name, text string) {
	s.t.Helper()
	path := filepath.Join(s.Dir, name)
	s.must(os.MkdirAll(filepath.Dir(path), 0o700))
	s.must(os.WriteFile(path, []byte(text), 0o700))
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}
