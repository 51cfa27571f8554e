package cassandra_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// section is a TLS section with these options alone.
func section(name string, options ...string) string {
	return name + ":\n  " + strings.Join(options, "\n  ") + "\n"
}

func (f *folder) store(ks, ts string) []string {
	out := []string{"store_type: PKCS12", "keystore: " + f.tls + "/" + ks, "keystore_password: changeit"}
	if ts != "" {
		out = append(out, "truststore: "+f.tls+"/"+ts, "truststore_password: changeit")
	}
	return out
}

func blocking(fs []cassandra.Finding) (out []string) {
	for _, x := range fs {
		if x.Blocks {
			out = append(out, x.Code)
		}
	}
	return out
}

func TestTwoSpellingsOfOnePairAreOneStore(t *testing.T) {
	f := newFolder(t)
	for _, name := range []string{"ks.p12", "ts.p12"} {
		if err := os.WriteFile(filepath.Join(f.tls, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("ts.p12", filepath.Join(f.tls, "link.p12")); err != nil {
		t.Fatal(err)
	}

	i, fs := f.read("listen_address: 10.0.0.1\n" +
		section("server_encryption_options", append(f.store("./ks.p12", "link.p12"), "internode_encryption: all")...) +
		section("client_encryption_options", append(f.store("ks.p12", "ts.p12"), "enabled: true", "require_client_auth: true")...))
	if len(i.Stores) != 1 || !i.Stores[0].Manageable {
		t.Errorf("got %d stores and the blockers %v, want one manageable store", len(i.Stores), blocking(fs))
	}
}

func TestATruststoreThatNobodyLoadsIsNoMatter(t *testing.T) {
	for name, c := range map[string]struct {
		client []string
		stores string // names, and the truststore of the last
	}{
		"the keystore of the nodes, no truststore":   {[]string{"ks.p12", ""}, "node ts.p12"},
		"the keystore of the nodes, another one":     {[]string{"ks.p12", "other.p12"}, "node ts.p12"},
		"a keystore of its own, no truststore":       {[]string{"srv.p12", ""}, "internode client csm-anchors-srv.p12"},
		"a keystore of its own, that of the nodes":   {[]string{"srv.p12", "ts.p12"}, "internode client csm-anchors-srv.p12"},
		"a keystore of its own, a truststore too":    {[]string{"srv.p12", "clients.p12"}, "internode client clients.p12"},
		"a keystore of its own, a truststore away":   {[]string{"srv.p12", "../elsewhere.p12"}, "internode client csm-anchors-srv.p12"},
		"a keystore of its own, as the truststore":   {[]string{"srv.p12", "srv.p12"}, "internode client csm-anchors-srv.p12"},
		"a keystore of its own, in a missing folder": {[]string{"srv.p12", "none/clients.p12"}, "internode client csm-anchors-srv.p12"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFolder(t)
			text := section("server_encryption_options",
				append(f.store("ks.p12", "ts.p12"), "internode_encryption: all", "optional: false", "require_client_auth: true")...) +
				section("client_encryption_options",
					append(f.store(c.client[0], c.client[1]), "enabled: true", "require_client_auth: false")...)
			i, fs := f.read("listen_address: 10.0.0.1\n" + text)
			var got []string
			for _, s := range i.Stores {
				if got = append(got, s.Name); !s.Manageable {
					t.Errorf("%s is unmanageable: %v", s.Name, blocking(fs))
				}
			}
			last := i.Stores[len(i.Stores)-1]
			if got = append(got, filepath.Base(last.TruststorePath)); strings.Join(got, " ") != c.stores {
				t.Errorf("%v, expected %s", got, c.stores)
			}
			if last.TrustUnused != (last.Name == cassandra.StoreClient) || len(last.TruststorePassword) == 0 {
				t.Errorf("%+v", last)
			}
		})
	}
}

func TestAnEmptyTruststoreAndAServersCertificateAreRightOnACQLPort(t *testing.T) {
	s := &cassandra.Store{Name: cassandra.StoreClient, TrustUnused: true}
	codes := func(s *cassandra.Store) (out []string) {
		for _, p := range s.Check(nil, nil, keystore.Expect{}) {
			out = append(out, p.Code)
		}
		return out
	}
	if got := codes(s); !slices.Equal(got, []string{"no-key"}) {
		t.Errorf("%v", got)
	}
	if got := codes(&cassandra.Store{Name: cassandra.StoreClient}); !slices.Contains(got, "empty-truststore") {
		t.Errorf("%v", got)
	}
}

func TestAPasswordThatYAMLCannotReadIsNotRepeated(t *testing.T) {
	f := newFolder(t)
	path := filepath.Join(f.conf, "cassandra.yaml")
	os.WriteFile(path, []byte(strings.Replace(f.yaml(), "keystore_password: changeit", "keystore_password: *hunter2", 1)), 0o600)
	_, _, err := f.o.Read(path)
	if err == nil || strings.Contains(err.Error(), "hunter2") ||
		!strings.Contains(err.Error(), "cassandra.yaml:12: the value begins with *") {
		t.Errorf("%v", err)
	}
}

func TestADoubledKeyIsNamedAndBlocksNothing(t *testing.T) {
	f := newFolder(t)
	f.more = "concurrent_reads: 32\nconcurrent_reads: 64\n"
	f.client += "optional: true\n  "
	i, fs := f.read(f.yaml())
	if !i.Stores[0].Manageable || !i.Client.Optional {
		t.Errorf("%+v %v", i.Client, blocking(fs))
	}
	var lines []int
	for _, x := range fs {
		if x.Code == "duplicate-key" {
			lines = append(lines, x.Line)
		}
	}
	if x := has(fs, "duplicate-key"); len(lines) != 2 || x == nil ||
		!strings.Contains(x.Message, "concurrent_reads stands in line 5 and again in line 6") {
		t.Errorf("%v %+v", lines, x)
	}
}

func TestASectionThatIsNotUnderstoodIsUnknownAndNotOff(t *testing.T) {
	for name, c := range map[string]string{
		"no options below it":   "client_encryption_options:\n",
		"text":                  "client_encryption_options: on\n",
		"enabled is no boolean": "client_encryption_options: {enabled: maybe, keystore: /ks}\n",
		"optional is a list":    "client_encryption_options: {optional: [], keystore: /ks}\n",
	} {
		i, fs := newFolder(t).read("listen_address: 10.0.0.1\n" + c)
		if !i.Client.Unknown || !i.Client.Active() || i.Facts(true).Client != nil || has(fs, "cql-plaintext") != nil ||
			len(blocking(fs)) == 0 {
			t.Errorf("%s: %+v, %+v", name, i.Client, fs)
		}
	}
}

func TestAKeyInCassandraYAMLIsTheOnlyCause(t *testing.T) {
	f := newFolder(t)
	i, fs := f.read("listen_address: 10.0.0.1\n" + section("server_encryption_options", "internode_encryption: all", "optional: false",
		"ssl_context_factory: {class_name: PEMBasedSslContextFactory, parameters: {private_key: abc, trusted_certificates: def}}"))
	if got := blocking(fs); !slices.Equal(got, []string{"pem-inline"}) || len(i.Stores) != 0 ||
		has(fs, "pem-inline").Store != cassandra.StoreInternode {
		t.Errorf("%v, stores %+v", fs, i.Stores)
	}
}

func TestLinksThatFallBackToPlaintextAreTold(t *testing.T) {
	for _, c := range []struct {
		version, options string
		want             cassandra.Severity
	}{
		{"5.0.8", "", cassandra.Warning},
		{"6.0-alpha2", "", cassandra.Warning},
		{"4.1.10", "", ""},
		{"", "", cassandra.Info},
		{"5.0.8", "optional: false", ""},
		{"5.0.8", "enabled: true", ""}, // EncryptionOptions.applyConfig
	} {
		f := newFolder(t)
		f.internode = strings.Replace(f.internode, "optional: false", c.options, 1)
		if c.version != "" {
			f.runs("7", "/", "-Dcassandra.config=file://"+filepath.Join(f.conf, "cassandra.yaml"), "-cp",
				"/lib/apache-cassandra-"+c.version+".jar")
		}
		i, fs := f.read(f.yaml())
		var got cassandra.Severity
		if x := has(fs, "plaintext-fallback"); x != nil {
			got = x.Severity
		}
		if got != c.want || i.Internode.Optional || has(fs, "optional") != nil {
			t.Errorf("%q with %q: %q, expected %q; %+v", c.version, c.options, got, c.want, i.Internode)
		}
	}
}

func TestTheReleaseIsKnownWhereTheClassPathNamesAFolderOfJars(t *testing.T) {
	f := newFolder(t)
	lib := t.TempDir()
	for _, name := range []string{"a.jar", "cassandra-all-4.1.10.jar"} {
		if err := os.WriteFile(filepath.Join(lib, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	f.runs("7", "/", "-Dcassandra.config=file://"+filepath.Join(f.conf, "cassandra.yaml"), "-cp", "/nowhere/*:"+lib+"/*")
	if i, _ := f.read(f.yaml()); i.Process.Version != "4.1.10" {
		t.Errorf("release %q", i.Process.Version)
	}
}

// runs puts a Cassandra into the process table.
func (f *folder) runs(pid, work string, args ...string) {
	dir := filepath.Join(f.proc, pid)
	os.MkdirAll(dir, 0o755)
	all := append(append([]string{"java"}, args...), "org.apache.cassandra.service.CassandraDaemon")
	os.WriteFile(filepath.Join(dir, "cmdline"), []byte(strings.Join(all, "\x00")+"\x00"), 0o644)
	os.Symlink(work, filepath.Join(dir, "cwd"))
}

func TestARunningNodeIsRecognisedHoweverItWasStarted(t *testing.T) {
	for name, c := range map[string]struct {
		args string
		mine bool
	}{
		"the tarball's script":            {"-cp bin/../conf:bin/../lib/a.jar", true},
		"the package's script":            {"-cp HOME/conf:/usr/share/cassandra/lib/a.jar", true},
		"a linked folder":                 {"-cp HOME/linked:/a.jar", true},
		"a URL":                           {"-Dcassandra.config=file://HOME/conf/cassandra.yaml -cp /a.jar", true},
		"a URL with one slash":            {"-Dcassandra.config=file:HOME/conf/cassandra.yaml -cp /a.jar", true},
		"a relative URL":                  {"-Dcassandra.config=file:conf/cassandra.yaml -cp /a.jar", true},
		"the name in the class path":      {"-Dcassandra.config=cassandra.yaml --class-path=conf:/a.jar", true},
		"another name in the class path":  {"-Dcassandra.config=other.yaml -cp conf:/a.jar", false},
		"another folder comes first":      {"-cp other:conf:/a.jar", false},
		"another folder without the file": {"-cp empty:conf:/a.jar", true},
		"another URL":                     {"-Dcassandra.config=file:///etc/cassandra/other.yaml -cp conf:/a.jar", false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFolder(t)
			home := filepath.Dir(f.conf)
			os.MkdirAll(home+"/other", 0o755)
			os.MkdirAll(home+"/empty", 0o755)
			os.WriteFile(home+"/other/cassandra.yaml", nil, 0o644)
			os.Symlink("conf", home+"/linked")
			f.runs("9", home, strings.Fields(strings.ReplaceAll(c.args, "HOME", home))...)
			if i, _ := f.read(f.yaml()); (i.Process.PID == 9) != c.mine || c.mine && i.Process.WorkDir != home {
				t.Errorf("%+v", i.Process)
			}
		})
	}
}

func TestASnitchMaySetTheAddressThatPeersKnow(t *testing.T) {
	for text, want := range map[string]string{
		"endpoint_snitch: Ec2MultiRegionSnitch\nbroadcast_address: 198.51.100.7\n":                              "198.51.100.7 198.51.100.7",
		"endpoint_snitch: org.apache.cassandra.locator.Ec2MultiRegionSnitch\n":                                  "invalid IP invalid IP broadcast-by-snitch",
		"initial_location_provider: Ec2LocationProvider\naddresses_config: Ec2MultiRegionAddressConfig\n":       "invalid IP invalid IP broadcast-by-snitch",
		"endpoint_snitch: Ec2MultiRegionSnitch\nserver_encryption_options: {require_endpoint_verification: on}": "invalid IP invalid IP broadcast-by-snitch blocks",
		"endpoint_snitch: Ec2Snitch\n": "10.0.0.1 10.0.0.1",
	} {
		i, fs := newFolder(t).read("listen_address: 10.0.0.1\n" + text)
		got := fmt.Sprint(i.Broadcast, " ", i.BroadcastRPC)
		if x := has(fs, "broadcast-by-snitch"); x != nil {
			got += " " + x.Code + map[bool]string{true: " blocks"}[x.Blocks]
		}
		if got != want {
			t.Errorf("%q: %s, expected %s", text, got, want)
		}
	}
}

func TestJMXMayStandInCassandraYAML(t *testing.T) {
	for text, want := range map[string]string{
		"{remote: true, authenticate: false}":               "7199 remote",
		"{remote: 'yes', authenticate: on, jmx_port: 7299}": "7299 remote login",
		"{}":                             "7199",
		"{enabled: false, remote: true}": "0",
		"{jmx_encryption_options: {enabled: true, require_client_auth: REQUIRED}}": "7199 remote tls client-auth", // TLS binds to all addresses
		"{remote: perhaps}": "unseen",
		"all":               "unseen",
	} {
		i, fs := newFolder(t).read("listen_address: 10.0.0.1\njmx_server_options: " + text + "\n")
		j := i.Facts(false).Jmx
		got := fmt.Sprint(j.Port)
		for word, on := range map[string]bool{" remote": j.Remote, " login": j.Authenticated, " tls": j.Tls, " client-auth": j.ClientAuth} {
			if on != strings.Contains(want, word[1:]) {
				t.Errorf("%s: %s is %v", text, word, on)
			}
		}
		if !j.Seen {
			got = "unseen"
		}
		if !strings.HasPrefix(want, got) || (got == "unseen") != (has(fs, "not-understood") != nil) {
			t.Errorf("%s: %s, expected %s, with %+v", text, got, want, fs)
		}
	}
}

func TestTheWorkingDirectoryIsRememberedWhileNothingRuns(t *testing.T) {
	f := newFolder(t)
	home := filepath.Dir(f.tls)
	text := strings.ReplaceAll(f.yaml(), f.tls+"/", "tls/")
	f.o.LastWorkDir = home
	if i, fs := f.read(text); i.WorkDir != home || !i.Stores[0].Manageable {
		t.Errorf("%q %v", i.WorkDir, blocking(fs))
	}
	f.runs("9", "/elsewhere", "-Dcassandra.config=file://"+filepath.Join(f.conf, "cassandra.yaml"))
	if i, _ := f.read(text); i.WorkDir != "/elsewhere" {
		t.Errorf("%q", i.WorkDir)
	}
}
