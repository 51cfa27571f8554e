//go:build linux && components

package hybrid

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/manual"
)

const password = "changeit"

// connect has each driver write and read a row with its snippet of docs/guides/certificates.md. Without its certificate
// the port refuses it, and with another root it refuses the port.
func connect(t *testing.T, s manual.Shell) {
	section := manual.Read(t, "guides/certificates.md").Section(t, "Connecting to Cassandra")
	files(t, s, section)
	tables(t, s, section.Blocks("ini")[0].Text)
	for name, d := range drivers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			snippets := section.Blocks(d.language)
			if len(snippets) != 1 {
				t.Fatalf("the page has %d snippets in %s", len(snippets), d.language)
			}
			snippet := snippets[0].Text
			if out, code := try(t, s, d, name, snippet, "files"); code != 0 {
				log, _ := s.Try(t, "grep -v ^INFO /var/log/cassandra.log | tail -40")
				t.Fatalf("exit code %d: %s\nCassandra's log:\n%s", code, out, log)
			}
			if d.certificate == nil {
				return
			}
			without := d.certificate.ReplaceAllString(snippet, "")
			if without == snippet {
				t.Fatalf("no line of the snippet names the certificate: %s", snippet)
			}
			if out, code := try(t, s, d, name, without, "files"); code == 0 {
				t.Errorf("the port took a client without a certificate: %s", out)
			}
			if out, code := try(t, s, d, name, snippet, "others"); code == 0 || !distrusts.MatchString(out) {
				t.Errorf("a server of another root: exit code %d: %s", code, out)
			}
		})
	}
}

// distrusts is how the drivers say that no root of theirs signed the certificate of a server.
var distrusts = regexp.MustCompile(`(?i)unable to get local issuer certificate|signed by unknown authority|valid certification path`)

// asJKS turns commands and settings for PKCS#12 into those for JKS.
var asJKS = strings.NewReplacer("--format pkcs12", "--format jks", "--format truststore", "--format truststore-jks", ".p12", ".jks")

// files runs the commands of the page in the folder files, and those for PKCS#12 again for JKS. The folder others has
// the same, with the roots of another CA.
func files(t *testing.T, s manual.Shell, section manual.Page) {
	t.Helper()
	s.Run(t, "mkdir files; echo "+password+" > files/store.pass; csm ca create other")
	verifier, err := filepath.Abs("../../../controller/apps/bundle/bundlefile/settings/python/sitecustomize.py")
	must(t, err)
	s.Run(t, "cp "+verifier+" files")

	anchors := ""
	for _, b := range section.Blocks("sh") {
		s.Follow(t, manual.Block{Text: "cd files\n" + b.Text})
		commands := b.Text
		if jks := asJKS.Replace(b.Text); jks != b.Text {
			s.Run(t, "cd files\n"+jks)
			commands += jks
		}
		for line := range strings.Lines(commands) {
			if strings.HasPrefix(line, "csm ca export root") {
				anchors += strings.Replace(line, "export root", "export other", 1)
			}
		}
	}
	s.Run(t, "cp -r files others; cd others; rm root.*\n"+anchors)
}

// try writes and reads a row with a snippet, from a copy of a folder.
func try(t *testing.T, s manual.Shell, d driver, name, snippet, folder string) (out string, code int) {
	t.Helper()
	dir, value := t.TempDir(), fmt.Sprint("value-", time.Now().UnixNano())
	s.Run(t, "cp -r "+folder+"/* "+dir)
	out, code = s.Try(t, fmt.Sprintf("cd %s; %s '%s' %s", dir, d.program(t, dir, snippet), name, value))
	if code == 0 && !strings.Contains(out, value) {
		t.Errorf("the row was not read: %s", out)
	}
	return out, code
}

// tables makes the table of the drivers.
func tables(t *testing.T, s manual.Shell, snippet string) {
	t.Helper()
	cql, err := filepath.Abs("testdata/tables.cql")
	must(t, err)
	s.Run(t, fmt.Sprintf("cd files; %s --cqlshrc %s -f %s", python(t, "cqlsh"), write(t, t.TempDir(), "cqlshrc", snippet), cql))
}
