//go:build unix

package bundlefile

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// unpacked returns a bundle's folder with this name.
func unpacked(t *testing.T, name string) string {
	t.Helper()
	c, _ := contents()
	c.Password = "./secret"

	dir := filepath.Join(t.TempDir(), name)
	for file, data := range filesOf(must(Encode(c))) {
		write(t, filepath.Join(dir, file), string(data))
	}
	return dir
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
}

func launch(bundle, home string, args ...string) (string, error) {
	c := exec.Command("sh", append([]string{filepath.Join(bundle, "run.sh")}, args...)...)
	c.Dir, c.Env = home, []string{"PATH=" + os.Getenv("PATH"), "TMPDIR=" + home, "HOME=" + home}
	out, err := c.CombinedOutput()
	return string(out), err
}

// reporter stands in for a tool. It prints its arguments, and each file that it is given.
const reporter = `#!/bin/sh
printf '<%s>' "$@" "$SPRING_CONFIG_IMPORT"
for file in "$@" "${JDK_JAVA_OPTIONS#*@}"; do [ ! -f "$file" ] || cat "$file"; done
`

// include returns the line with which HOCON reads a file in its own folder, and so finds the files that it includes.
func include(dir, name string) string {
	path := fmt.Sprintf(" % x", filepath.Join(dir, name)[1:])
	return `include required(url("file:/` + strings.ReplaceAll(path, " ", "%") + "\"))\n"
}

func TestRunStopsIfTheCallersFileIsMissing(t *testing.T) {
	t.Parallel()
	bundle := unpacked(t, "bundle")

	for tool, option := range map[string]string{"cqlsh": "--cqlshrc", "dsbulk": "-f", "pyspark": "--properties-file", "sstableloader": "-f"} {
		if got, err := launch(bundle, t.TempDir(), tool, option, "lost"); err == nil || !strings.Contains(got, "cannot read lost") {
			t.Errorf("%s: got %q and %v, want a refusal", tool, got, err)
		}
	}
}

func TestRunPointsEachToolAtItsSettingsFromAnotherFolder(t *testing.T) {
	bundle, home := unpacked(t, "the tools' bundle"), must(filepath.EvalSymlinks(t.TempDir()))
	write(t, filepath.Join(home, "own"), "the caller's")
	write(t, filepath.Join(home, "conf/spark-defaults.conf"), "spark.cassandra.connection.config.cloud.path old.zip\nspark.master yarn")

	for _, c := range []struct{ command, want []string }{
		{[]string{"dsbulk", "unload"}, []string{`include classpath("application")` + "\n" + include(bundle, "dsbulk.conf")}},
		{[]string{"spark-sql", "--properties-file=own", "-v"}, []string{"<-v><>", "the caller's\n", "enabledAlgorithms"}},
		{[]string{"dsbulk", "load", "-f", "own", "-k", ""}, []string{"<load><-k><><-f>", include(home, "own") + include(bundle, "dsbulk.conf")}},
		{[]string{"spark-submit", "job.py"}, []string{"<>spark.master yarn\n", "keyStore.path=DIR/identity.jks", `password=.\u002fsecret`}},
		{[]string{"pyspark", "--properties-file", "own"}, []string{"the caller's\n", "enabledAlgorithms"}},
		{[]string{"sstableloader", "-f", "own", "t"}, []string{"<-u><bundle_orders><-pw><./secret><t>", "the caller's\n", `"DIR/identity.jks"`}},
		{[]string{"cassandra-reaper"}, []string{`keyStorePath="DIR/identity.jks"`, `password=".\/secret"`}},
		{[]string{"java", "-jar", "shop.jar"}, []string{"<-jar><shop.jar><file:DIR/spring.properties>"}},
	} {
		tool := filepath.Join(home, "bin", c.command[0])
		write(t, tool, reporter)
		got, err := launch(bundle, home, append([]string{tool}, c.command[1:]...)...)
		if err != nil {
			t.Errorf("%s: %v: %s", c.command[0], err, got)
		}
		for _, want := range c.want {
			if want = strings.ReplaceAll(want, "DIR", bundle); !strings.Contains(got, want) {
				t.Errorf("%s: got %s, want %q in it", c.command[0], got, want)
			}
		}
	}
}

func TestSparkGetsIPv6AddressesThroughTheDriversFile(t *testing.T) {
	c, _ := contents()
	c.Nodes = []Address{{"2001:db8::1", "9042"}}
	bundle, home := t.TempDir(), t.TempDir()
	for file, data := range filesOf(must(Encode(c))) {
		write(t, filepath.Join(bundle, file), string(data))
	}
	write(t, filepath.Join(home, "spark-submit"), reporter)

	got := must(launch(bundle, home, filepath.Join(home, "spark-submit")))

	for _, want := range []string{"profile.path=file:" + bundle + "/application.conf\n", "executorEnv.CSM_BUNDLE=" + bundle + "/\n"} {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %q in it", got, want)
		}
	}
	if strings.Contains(got, "connection.host") {
		t.Errorf("got %s, want no host", got)
	}
}

func TestRunRefusesAFolderThatSettingsCannotName(t *testing.T) {
	t.Parallel()
	for _, name := range []string{`a"b`, `a\b`, "a$b", "a%b", "a|b", "a&b", "a,b", "a\nb"} {
		if got, err := launch(unpacked(t, name), t.TempDir(), "true"); err == nil || !strings.Contains(got, "move the folder") {
			t.Errorf("%q: got %q and %v, want a refusal", name, got, err)
		}
	}
}

func TestEditReplacesOnlyMedusasLinesAboutTheBundle(t *testing.T) {
	t.Parallel()
	const lines = "cql_k8s_secrets_path = DIR/\ncertfile = DIR/ca.crt\nusercert = DIR/cert\nuserkey = DIR/key\n"
	bundle := unpacked(t, "bundle")

	for before, want := range map[string]string{
		"[storage]\n": "[storage]\n[cassandra]\n" + lines,
		"[cassandra]\n;certfile = sample\nCertFile: old\nsstableloader_kspw = old\nsstableloader_bin = x\n[ssh]\ncertfile = y\n": "[cassandra]\n" +
			";certfile = sample\nsstableloader_bin = x\n" + lines + "[ssh]\ncertfile = y\n",
		"[cassandra]\n  use_sudo = False\n  certfile = old\n": "[cassandra]\n  use_sudo = False\n" + lines,
	} {
		home := t.TempDir()
		path := filepath.Join(home, "medusa.ini")
		write(t, path, before)
		for range 2 {
			if out, err := launch(bundle, home, "--edit", "medusa.ini"); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
		}

		if got, want := string(must(os.ReadFile(path))), strings.ReplaceAll(want, "DIR", bundle); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := string(must(os.ReadFile(path + ".before-csm"))); got != before {
			t.Errorf("the saved original: got %q, want %q", got, before)
		}
	}
}
