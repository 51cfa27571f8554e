package layout

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// decoding matches the imports of a decoder, and the spellings of a byte-order mark.
var decoding = regexp.MustCompile(`(?i)"golang.org/x/text/encoding|"golang.org/x/net/html/charset"|"unicode/utf16"|` +
	`\\ufeff|0xfeff|\\xef\\xbb|\\xff\\xfe|\\xfe\\xff|0xef, 0xbb|0xff, 0xfe|0xfe, 0xff`)

// notDecoders are the files that match for another reason.
var notDecoders = map[string]string{
	"agent/medusa/ini.go":                           "refuses a mark, as Medusa does",
	"agent/yamledit/text.go":                        "keeps the mark of a file that it edits",
	"controller/access/rbac/subject.go":             "refuses invisible characters in a name",
	"controller/apps/bundle/bundlefile/settings.go": "writes the escapes of Java properties",
	"controller/inventory/scan/target/file.go":      "removes invisible characters from pasted names",
	"controller/pki/ceremony/check.go":              "refuses invisible characters in a name",
	"controller/pki/rules/template/subject.go":      "refuses invisible characters in a name",
	"controller/platform/document/csv.go":           "writes a mark for Excel",
	"shared/pki/keystore/order.go":                  "hashes an alias as Java does",
	"shared/pki/keystore/p12bag.go":                 "reads an ASN.1 BMPString",
	"shared/pki/keystore/p12name.go":                "writes an ASN.1 BMPString",
	"shared/pki/keystore/pbkdf.go":                  "encodes a password for PKCS#12",
	"shared/pki/validation/name.go":                 "reads an ASN.1 BMPString",
}

func TestOnlyTextfileDecodesText(t *testing.T) {
	repository := os.DirFS("../../..")
	check := func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (path == "shared/text/textfile" || entry.Name() == "node_modules"):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || notDecoders[path] != "":
			return nil
		}

		source, err := fs.ReadFile(repository, path)
		if found := decoding.Find(source); found != nil {
			t.Errorf("%s has %s: decode with shared/text/textfile, or add the file to notDecoders with its reason", path, found)
		}
		return err
	}

	for _, folder := range []string{"agent", "controller", "deploy", "shared"} {
		if err := fs.WalkDir(repository, folder, check); err != nil {
			t.Fatalf("read %s: %v", folder, err)
		}
	}
}
