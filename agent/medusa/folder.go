package medusa

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// The files have the names of those in a bundle.
const (
	anchorsFile  = "ca.crt"
	certFile     = "cert"
	keyFile      = "key"
	usernameFile = "username"
	passwordFile = "password"

	sumFile     = "checksum"
	currentLink = "current"
)

// Files are what Medusa needs for the CQL port. The first three are in PEM.
type Files struct {
	Anchors, Chain, Key []byte
	Username, Password  string
}

// Folder holds Medusa's files. Only the agent's user and root can read it. A link selects the version, so all files change at once.
type Folder string

// FolderIn returns the folder below a node's folder for new stores, which the agent's unit lets it write.
func FolderIn(storeFolder string) Folder { return Folder(filepath.Join(storeFolder, "medusa")) }

func (f Folder) current() string { return filepath.Join(string(f), currentLink) }

// Held returns the SHA-256 of Medusa's certificate, or nil if a file is missing or damaged.
func (f Folder) Held() []byte {
	want, err := os.ReadFile(filepath.Join(f.current(), sumFile))
	if err != nil || len(want) == 0 || sumOf(f.current()) != string(want) {
		return nil
	}

	pair, err := tls.LoadX509KeyPair(filepath.Join(f.current(), certFile), filepath.Join(f.current(), keyFile))
	if err != nil {
		return nil
	}
	sum := sha256.Sum256(pair.Certificate[0])
	return sum[:]
}

// sumOf returns a checksum of the files in a folder, or "" if one cannot be read.
func sumOf(dir string) string {
	sum := sha256.New()
	for _, name := range []string{anchorsFile, certFile, keyFile, usernameFile, passwordFile} {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return ""
		}
		sum.Write(append(data, 0))
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// Install replaces all files.
func (f Folder) Install(files Files) error {
	version := "v-" + rand.Text()
	dir := filepath.Join(string(f), version)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	if err := f.switchTo(dir, files); err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	if err := atomicfile.SyncFolder(string(f)); err != nil {
		return err
	}

	entries, err := os.ReadDir(string(f))
	for _, e := range entries {
		if e.Name() != version && e.Name() != currentLink {
			err = errors.Join(err, os.RemoveAll(filepath.Join(string(f), e.Name())))
		}
	}
	return err
}

func (f Folder) switchTo(dir string, files Files) error {
	for name, data := range map[string][]byte{anchorsFile: files.Anchors, certFile: files.Chain, keyFile: files.Key,
		usernameFile: []byte(files.Username), passwordFile: []byte(files.Password)} {
		if err := atomicfile.Replace(filepath.Join(dir, name), data, 0o600); err != nil {
			return fmt.Errorf("write Medusa's file %s: %w", name, err)
		}
	}

	if err := atomicfile.Replace(filepath.Join(dir, sumFile), []byte(sumOf(dir)), 0o600); err != nil {
		return fmt.Errorf("write the checksum of Medusa's files: %w", err)
	}

	link := filepath.Join(dir, currentLink)
	if err := os.Symlink(filepath.Base(dir), link); err != nil {
		return err
	}
	return os.Rename(link, f.current())
}

// Remove deletes all files.
func (f Folder) Remove() error { return os.RemoveAll(string(f)) }
