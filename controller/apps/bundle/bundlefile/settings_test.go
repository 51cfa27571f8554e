package bundlefile

import (
	"io/fs"
	"strings"
	"testing"
)

func TestOnlyABundleWithAJMXLoginGivesOneToMedusaAndReaper(t *testing.T) {
	t.Parallel()
	c, _ := contents()
	without := filesOf(must(Encode(c)))
	c.JMXUsername, c.JMXPassword, c.ClusterName = "tools", "jmx-secret", "Shop (EU).1"
	with := filesOf(must(Encode(c)))

	for file, want := range map[string]string{
		"config.json":            `"jmxPassword": "jmx-secret"`,
		"jmx/username":           "tools",
		"jmxremote.password":     "tools jmx-secret\n",
		"medusa.ini":             "nodetool_k8s_secrets_path = ./jmx\nnodetool_password_file_path = ./jmxremote.password\n",
		"reaper.options":         `-Ddw.jmxCredentials."shopeu\\.1".password="jmx-secret"`,
		"reaper-jmx.options":     `-Ddw.jmxCredentials."shopeu\\.1".username="tools"`,
		"reaper-sidecar.options": "-Ddw.jmxAuth.username=\"tools\"\n-Ddw.jmxAuth.password=\"jmx-secret\"\n",
	} {
		if got := string(with[file]); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q in it", file, got, want)
		}
		if got := string(without[file]); strings.Contains(got, "jmx") {
			t.Errorf("%s without a JMX login: got %q, want nothing about JMX", file, got)
		}
	}
}

func TestReaperKeepsTheSettingsOfItsOtherClusters(t *testing.T) {
	t.Parallel()
	c, _ := contents()
	c.JMXUsername, c.JMXPassword = "tools", "jmx-secret"
	files := filesOf(must(Encode(c)))

	for file, unwanted := range map[string]string{"reaper.options": "dw.jmxAuth", "reaper-jmx.options": "dw.cassandra"} {
		if got := string(files[file]); strings.Contains(got, unwanted) {
			t.Errorf("%s: got %q, want no %s", file, got, unwanted)
		}
	}
}

func TestNoRenewalChangesTheLinesThatMedusaKeeps(t *testing.T) {
	t.Parallel()
	c, _ := contents()
	c.JMXUsername, c.JMXPassword = "tools", "first"
	first := filesOf(must(Encode(c)))

	c.Username, c.Password, c.JMXUsername, c.JMXPassword = "next", "next", "next", "next"
	if got, want := string(filesOf(must(Encode(c)))["medusa.ini"]), string(first["medusa.ini"]); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestEncodeRefusesAValueThatAFormatCannotHold(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*Contents){
		"a line break in the password": func(c *Contents) { c.Password = "hidden\n[ssl]" },
		"a space after the password":   func(c *Contents) { c.Password = "hidden " },
		"a line break in the keyspace": func(c *Contents) { c.Keyspace = "a\rb" },
		"a space in the JMX password":  func(c *Contents) { c.JMXUsername, c.JMXPassword = "tools", "hidden too" },
	} {
		c, _ := contents()
		change(&c)
		if _, err := Encode(c); err == nil || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%s: got %v, want an error without the value", name, err)
		}
	}
}

// Released versions of csm unpack a bundle to add its key, and csm app refresh to renew it. They also fail on an entry for a folder.
func TestABundleIsWithinTheLimitOfReleasedVersions(t *testing.T) {
	t.Parallel()
	c, key := contents()
	files := filesOf(must(AddKey(must(Encode(c)), key)))

	if len(files) > 32 {
		t.Errorf("got %d files, want at most 32", len(files))
	}
	for name := range files {
		if !fs.ValidPath(name) {
			t.Errorf("got the file %q, want the name of a file", name)
		}
	}
}
