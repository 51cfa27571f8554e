//go:build unix && components

package bundlefile

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestCqlshKeepsItsOwnSettingsButNotItsLoginOrCAs(t *testing.T) {
	bundle, home := unpacked(t, "the tools' bundle"), t.TempDir()
	write(t, filepath.Join(home, "cqlsh"), reporter)
	write(t, filepath.Join(home, ".cassandra/cqlshrc"), "[ssl]\ncertfile = stale\n[certfiles]\nn1 = stale\n"+
		"[authentication]\nusername = stale\npassword = stale\n[auth_provider]\nmodule = stale\n[ui]\r\n  color = off\r\n  time_format = %Y\r\n")

	got := must(launch(bundle, home, filepath.Join(home, "cqlsh"), "-f", "a b"))

	for _, want := range []string{"<-f><a b>", "[ui]\ncolor = off\ntime_format = %Y\n", "certfile = DIR/ca.crt\n",
		"credentials = DIR/credentials\n", "path = DIR/python/sitecustomize.py\n"} {
		if want = strings.ReplaceAll(want, "DIR", bundle); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q in it", got, want)
		}
	}
	if strings.Contains(got, "stale") {
		t.Errorf("got %s, want no earlier login or CA", got)
	}
}

func TestCqlshKeepsItsLoginIfTheBundleHasNone(t *testing.T) {
	c, _ := contents()
	c.Username, c.Password = "", ""
	bundle, home := t.TempDir(), t.TempDir()
	for file, data := range filesOf(must(Encode(c))) {
		write(t, filepath.Join(bundle, file), string(data))
	}
	write(t, filepath.Join(home, "cqlsh"), reporter)
	write(t, filepath.Join(home, ".cassandra/cqlshrc"), "[authentication]\nusername = ada\n")

	got := must(launch(bundle, home, filepath.Join(home, "cqlsh")))

	if want := "credentials = " + home + "/.cassandra/credentials\nusername = ada\n"; !strings.Contains(got, want) {
		t.Errorf("got %s, want %q in it", got, want)
	}
}

func TestRunDoesNotQuoteABrokenCqlshrc(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	write(t, filepath.Join(home, ".cassandra/cqlshrc"), "password = hidden\n")

	got, err := launch(unpacked(t, "bundle"), home, "cqlsh")

	if err == nil || !strings.Contains(got, "cannot parse") || strings.Contains(got, "hidden") {
		t.Errorf("got %q and %v, want a refusal without the line", got, err)
	}
}
