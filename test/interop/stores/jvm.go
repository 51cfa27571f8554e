//go:build linux

// Package stores asks Cassandra's own code what it sees in a keystore or truststore, so that tests can compare it with what
// CSM reads. It runs the TLS context factories of the Cassandra that the other tests run, on the same JDK 17.
package stores

import (
	"bufio"
	"context"
	"crypto/sha256"
	"crypto/x509"
	_ "embed"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

//go:embed loader/Loader.java
var loader []byte

// JVM is a running Java that loads stores as Cassandra does.
type JVM struct {
	// Keytool is that of the same JDK.
	Keytool string

	in  io.Writer
	out *bufio.Reader
}

// Seen is what Cassandra sees in a store.
type Seen struct {
	// Refused is why Cassandra does not load the store; empty when it does.
	Refused string
	// Keys are the chains that a node presents, as SHA-256 in hex, by the kind of key.
	Keys map[string][]string
	// Anchors are the SHA-256 of the trusted certificates, in hex and sorted.
	Anchors []string
}

// Start starts Java for one test. The jars of Cassandra are those of package ring, in the folder build of the source tree.
func Start(t testing.TB) *JVM {
	t.Helper()
	tools, err := ring.Setup(t.Context(), false, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	d, err := ring.Fetch(t.Context(), tools, filepath.Join("../../../build/cassandra", ring.Version), func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	program := filepath.Join(dir, "Loader.java")
	quiet := filepath.Join(dir, "logback.xml")
	if err := os.WriteFile(program, loader, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(quiet, []byte("<configuration/>"), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	c := exec.CommandContext(ctx, tools.Java, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m",
		"-Dlogback.configurationFile=file:"+quiet,
		"-Dfile.encoding=UTF-8", "-cp", filepath.Join(d.Dir, "lib", "*"), program)
	in, err1 := c.StdinPipe()
	out, err2 := c.StdoutPipe()
	c.Stderr = os.Stderr
	if err1 != nil || err2 != nil {
		t.Fatal(err1, err2)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { stop(); _ = c.Wait() })
	return &JVM{Keytool: filepath.Join(filepath.Dir(tools.Java), "keytool"), in: in, out: bufio.NewReader(out)}
}

// Keystore loads a keystore. f is what cassandra.yaml says, and a nil password one that it does not name.
func (j *JVM) Keystore(t testing.TB, f keystore.Format, data, password []byte) Seen {
	t.Helper()
	return j.ask(t, "keystore", f, data, password)
}

// Truststore loads a truststore.
func (j *JVM) Truststore(t testing.TB, f keystore.Format, data, password []byte) Seen {
	t.Helper()
	return j.ask(t, "truststore", f, data, password)
}

func (j *JVM) ask(t testing.TB, what string, f keystore.Format, data, password []byte) Seen {
	t.Helper()
	path := filepath.Join(t.TempDir(), "store")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	factory, secret := "DefaultSslContextFactory", "-"
	if f == keystore.PEM {
		factory = "PEMBasedSslContextFactory"
	}
	if password != nil {
		secret = base64.StdEncoding.EncodeToString(password)
	}
	if _, err := fmt.Fprintln(j.in, strings.Join([]string{what, factory, string(f), path, secret}, "\t")); err != nil {
		t.Fatal(err)
	}
	line, err := j.out.ReadString('\n')
	if err != nil {
		t.Fatalf("Java ended: %v", err)
	}
	return parse(what, strings.TrimSuffix(line, "\n"))
}

func parse(what, line string) (s Seen) {
	verdict, text, _ := strings.Cut(line, "\t")
	switch {
	case verdict != "ok":
		s.Refused = line
	case what == "truststore":
		s.Anchors = strings.FieldsFunc(text, func(r rune) bool { return r == ',' })
	default:
		s.Keys = map[string][]string{}
		for _, k := range strings.FieldsFunc(text, func(r rune) bool { return r == ';' }) {
			kind, chain, _ := strings.Cut(k, "=")
			s.Keys[kind] = strings.Split(chain, ",")
		}
	}
	return s
}

// Fingerprints are the SHA-256 of certificates in hex, in their order.
func Fingerprints(cs ...*x509.Certificate) []string {
	out := []string{}
	for _, c := range cs {
		sum := sha256.Sum256(c.Raw)
		out = append(out, hex.EncodeToString(sum[:]))
	}
	return out
}

// Sorted are fingerprints without their order.
func Sorted(cs ...*x509.Certificate) []string {
	out := Fingerprints(cs...)
	slices.Sort(out)
	return out
}
