package orderscli

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

type files map[string][]byte

func (f files) zipped(t *testing.T) []byte {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for name, data := range f {
		w, err := archive.Create(name)
		if err == nil {
			_, err = w.Write(data)
		}
		if err != nil {
			t.Fatal(err)
		}
	}

	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func (f files) folder(t *testing.T) string {
	dir := t.TempDir()
	for name, data := range f {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestAnswersAreReadAsCAsDeliverThem(t *testing.T) {
	a, b := signertest.NewRoot(t, "A", time.Now()).Certificate, signertest.NewRoot(t, "B", time.Now()).Certificate
	delivery := files{"n1/n1.cer": a.Raw, "n2/pem/chain.pem": certificate.EncodePEM(b, a), "n1.csr": {1}, "__MACOSX/._n1.cer": {1}}
	zipped, half := delivery.zipped(t), make([]byte, maxUnpacked/2+1)

	for name, c := range map[string]struct {
		files         files
		path          string
		certs         int
		skips, reason string
	}{
		"subfolders":        {files: delivery, certs: 2},
		"a zip":             {files: files{"a.zip": zipped}, path: "a.zip", certs: 2},
		"a zip in a folder": {files: files{"in/a.zip": zipped, "README": []byte("see you!")}, certs: 2, skips: "README"},
		"a zip in a zip":    {files: files{"a.zip": files{"b.zip": zipped}.zipped(t)}, skips: "b.zip: the file is a zip", reason: "no-leaf"},
		"a cut zip":         {files: files{"a.zip": zipped[:len(zipped)/2]}, path: "a.zip", reason: "bad-zip"},
		"too much":          {files: files{"a.zip": files{"1": half, "2": half}.zipped(t)}, skips: "a.zip", reason: reasonTooMuch},
	} {
		var skips string
		certs, err := readAnswers(nil, []string{filepath.Join(c.files.folder(t), c.path)}, func(why string) { skips += why })

		if (err != nil || c.reason != "") && !fault.HasReason(err, c.reason) {
			t.Errorf("%s: got %v, want the reason %q", name, err, c.reason)
		}
		if len(certs) != c.certs {
			t.Errorf("%s: got %d certificates, want %d", name, len(certs), c.certs)
		}
		if !strings.Contains(skips, c.skips) || c.skips == "" && skips != "" {
			t.Errorf("%s: got the skips %q, want %q", name, skips, c.skips)
		}
	}
}
