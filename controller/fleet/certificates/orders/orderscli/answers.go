package orderscli

import (
	"archive/zip"
	"bytes"
	"crypto/x509"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// The limits of one command. maxFile applies to each file and each zip, and maxUnpacked to the entries of all zips. Both are in bytes.
const maxFiles, maxFile, maxUnpacked = 20_000, 16 << 20, 64 << 20

// reasonTooMuch ends the command. Any other fault in a folder or zip only skips one file.
const reasonTooMuch = "answers-too-large"

// answers collects the certificates of files, folders and zips.
type answers struct {
	stdin io.Reader
	skip  func(why string)

	certs    []*x509.Certificate
	known    map[string]bool
	files    int
	unpacked int64
}

// readAnswers returns each certificate once. In folders and zips it skips the files without one. It writes nothing to disk.
func readAnswers(stdin io.Reader, paths []string, skip func(why string)) ([]*x509.Certificate, error) {
	a := answers{stdin: stdin, skip: skip, known: map[string]bool{}}
	for _, name := range paths {
		add := a.addFile
		if info, err := os.Stat(name); err == nil && info.IsDir() {
			add = a.addFolder
		}
		if err := add(name); err != nil {
			return nil, err
		}
	}

	if len(a.certs) == 0 {
		return nil, fault.New(fault.Invalid, "no-leaf", "the folders and zips hold no certificate").Do("name the files that the CA has returned")
	}
	return a.certs, nil
}

func (a *answers) addFolder(folder string) error {
	return fs.WalkDir(os.DirFS(folder), ".", func(name string, e fs.DirEntry, err error) error {
		full := filepath.Join(folder, name)
		switch {
		case err != nil:
			a.skip(full + ": the folder cannot be read")
			return fs.SkipDir
		case e.IsDir():
			return nil
		}
		return a.addMember(name, func() error { return a.addFile(full) })
	})
}

// addMember adds a file of a folder or zip. It is silent about the requests, and about the metadata that macOS adds.
func (a *answers) addMember(name string, add func() error) error {
	if a.files++; a.files > maxFiles {
		return fault.New(fault.Invalid, reasonTooMuch, "the folders and zips hold more than %d files", maxFiles).
			Do("name only what the CA has returned")
	}
	if path.Ext(name) == ".csr" || strings.HasPrefix(path.Base(name), "._") {
		return nil
	}

	err := add()
	if err == nil || fault.HasReason(err, reasonTooMuch) {
		return err
	}
	a.skip(fault.From(err).Message)
	return nil
}

func (a *answers) addFile(name string) error {
	data, err := cli.ReadFile(a.stdin, name, maxFile)
	switch {
	case err != nil:
		return inFile(name, err)
	case bytes.HasPrefix(data, []byte("PK\x03\x04")):
		return a.addZip(name, data)
	}
	return a.addCertificates(name, data)
}

// addZip opens no zip within the zip.
func (a *answers) addZip(name string, data []byte) error {
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if archive == nil { // an entry with an unsafe path is harmless in memory
		return fault.New(fault.Invalid, "bad-zip", "%s: the zip is damaged: %v", name, err).Do("download it again")
	}

	for _, entry := range archive.File {
		if entry.FileInfo().IsDir() {
			continue
		}
		if err := a.addMember(entry.Name, func() error { return a.addEntry(name, entry) }); err != nil {
			return err
		}
	}
	return nil
}

func (a *answers) addEntry(archive string, entry *zip.File) error {
	name := archive + ": " + strings.Map(printable, entry.Name)
	if isEncrypted := entry.Flags&1 != 0; isEncrypted { // APPNOTE.TXT, 4.4.4
		return fault.New(fault.Invalid, "bad-zip", "%s is encrypted; unpack the zip, and name its folder", name)
	}

	r, err := entry.Open()
	if err != nil {
		return fault.New(fault.Invalid, "bad-zip", "%s cannot be unpacked: %v", name, err)
	}
	defer r.Close()

	data, err := io.ReadAll(io.LimitReader(r, maxUnpacked-a.unpacked+1))
	if a.unpacked += int64(len(data)); a.unpacked > maxUnpacked {
		return fault.New(fault.Invalid, reasonTooMuch, "%s unpacks to more than %d MiB", archive, maxUnpacked>>20).
			Do("check that it is the right file, or name its certificates one by one")
	}
	if err != nil {
		return fault.New(fault.Invalid, "bad-zip", "%s cannot be unpacked: %v", name, err)
	}
	return a.addCertificates(name, data)
}

// printable keeps the name of an entry from controlling the terminal.
func printable(r rune) rune {
	if !unicode.IsPrint(r) {
		return '?'
	}
	return r
}

func (a *answers) addCertificates(name string, data []byte) error {
	certs, err := certificate.ReadCertificates(data)
	if err != nil {
		return inFile(name, err)
	}

	for _, c := range certs {
		if !a.known[string(c.Raw)] {
			a.known[string(c.Raw)], a.certs = true, append(a.certs, c)
		}
	}
	return nil
}

func inFile(name string, err error) error {
	f := fault.From(err)
	return fault.New(f.Code, f.Reason, "%s: %s", name, f.Message).Do("%s", f.Remedy)
}
