package issuancecli_test

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance/issuancecli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// show runs the command without a controller and without a context.
func show(t *testing.T, in string, args ...string) (code int, out, errs string) {
	t.Helper()
	root := cli.Root(issuancecli.Command)
	g := term.Of(root)
	var o, e bytes.Buffer
	g.In, g.Out, g.Err = strings.NewReader(in), &o, &e
	g.Env = func(string) string { return "" }
	code = term.Run(context.Background(), root, append([]string{"certificate", "inspect"}, args...))
	return code, o.String(), e.String()
}

func TestFilesAreExplainedWithoutAController(t *testing.T) {
	vectors, err := filepath.Abs("../../../../shared/pki/certificate/testdata/postquantum")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("HOME", t.TempDir())
	text, err := os.ReadFile(filepath.Join(vectors, "ML-DSA-65.crt"))
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	for _, name := range []string{"deadbeef", "server"} {
		if err := os.WriteFile(name, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, x := range []struct {
		in, file string
		code     int
		words    string
	}{
		{"", filepath.Join(vectors, "ML-DSA-65.crt"), 0, "verified with its own key"},
		{string(text), "-", 0, "ML-DSA-65"},
		{"", "server", 0, "ML-DSA-65"},
		{"", "./deadbeef", 0, "ML-DSA-65"},
		{"", "deadbeef", 2, "context"}, // a fingerprint: a controller is asked
		{"", "none.pem", 2, "none.pem"},
		{"hello", "-", 2, "neither PEM nor DER"},
	} {
		if code, out, errs := show(t, x.in, x.file); code != x.code || !strings.Contains(out+errs, x.words) {
			t.Errorf("%s: exit %d\n%s%s", x.file, code, out, errs)
		}
	}
	_, out, _ := show(t, "", "server", "-o", "json")
	var doc struct {
		Items []struct{ Kind, SHA256 string }
	}
	if err := json.Unmarshal([]byte(out), &doc); err != nil || len(doc.Items) != 1 || doc.Items[0].Kind != "certificate" ||
		len(doc.Items[0].SHA256) != 64 {
		t.Errorf("%v: %s", err, out)
	}
}
