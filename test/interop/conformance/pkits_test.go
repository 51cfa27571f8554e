// Package conformance runs public suites of path validation against shared/pki/validation and prints the score of each: `make conformance`.
//
// The certificates and cases of NIST's PKITS come with Go. Its revocation lists, which Go leaves out, stand in
// testdata/pkits-crls.pem, each below the name of its file in the suite; as works of the United States Government they
// are in the public domain (17 U.S.C. 105).
package conformance

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/pem"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// pkits are the certificates, lists and cases of NIST's Public Key Interoperability Test Suite.
type pkits struct {
	certs map[string]*validation.Certificate
	crls  map[string]*validation.CRL
	cases []pkitsCase
}

type pkitsCase struct {
	Name                                                                        string
	CertPath, CRLPath                                                           []string
	ShouldValidate                                                              bool
	InitialPolicySet                                                            []string
	InitialPolicyMappingInhibit, InitialExplicitPolicy, InitialAnyPolicyInhibit bool
}

func readPKITS(t *testing.T) pkits {
	t.Helper()
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(strings.TrimSpace(string(root)), "src/crypto/x509/testdata/nist-pkits")
	read := func(path string) []byte {
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	p := pkits{certs: map[string]*validation.Certificate{}, crls: map[string]*validation.CRL{}}
	if err := json.Unmarshal(read(filepath.Join(dir, "vectors.json")), &p.cases); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "certs/*.crt"))
	if err != nil || len(files) < 400 {
		t.Fatal(len(files), err)
	}
	for _, f := range files {
		c, err := validation.Parse(read(f))
		if err != nil {
			t.Fatal(f, err)
		}
		p.certs[filepath.Base(f)] = c
	}
	for rest := read("testdata/pkits-crls.pem"); ; {
		name, _, _ := bytes.Cut(rest, []byte("\n"))
		var b *pem.Block
		if b, rest = pem.Decode(rest); b == nil {
			break
		}
		l, err := validation.ParseCRL(b.Bytes)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		p.crls[string(name)] = l
	}
	return p
}

// reasons are the checks that may refuse an invalid path, by the section of the suite: a verdict that is right for a wrong reason is wrong.
var reasons = map[string]string{
	"4.1": "signature", "4.2": "validity", "4.3": "issuer", "4.4": "revocation", "4.5": "revocation signature ca",
	"4.6": "ca path-length", "4.7": "ca revocation", "4.8": "policies",
	"4.9": "policies", "4.10": "policies", "4.11": "policies", "4.12": "policies", "4.13": "names", "4.14": "revocation",
	"4.15": "revocation", "4.16": "extensions",
}

func TestPKITS(t *testing.T) {
	p := readPKITS(t)
	right := 0
	for _, c := range p.cases {
		r := validation.Verify(context.Background(), p.query(c))
		section := strings.Join(strings.SplitN(c.Name, ".", 3)[:2], ".")
		switch {
		case r.Valid != c.ShouldValidate:
			t.Errorf("%s: valid = %t: %v", c.Name, r.Valid, r.Failed())
		case !r.Valid && !slices.Contains(strings.Fields(reasons[section]), r.Failed()[0].Name):
			t.Errorf("%s: invalid for a wrong reason: %v", c.Name, r.Failed())
		default:
			right++
		}
	}
	t.Logf("NIST PKITS: %d of %d", right, len(p.cases))
}

// query is one case. All certificates of the suite are at hand, so that each path must be found among those of others.
func (p pkits) query(c pkitsCase) validation.Query {
	q := validation.Query{At: time.Date(2012, 6, 1, 0, 0, 0, 0, time.UTC), Revocation: validation.RevocationOfAll,
		Target:  p.certs[c.CertPath[len(c.CertPath)-1]],
		Anchors: []*validation.Certificate{p.certs[c.CertPath[0]]}, ExplicitPolicy: c.InitialExplicitPolicy,
		InhibitMapping: c.InitialPolicyMappingInhibit, InhibitAny: c.InitialAnyPolicyInhibit}
	for _, name := range slices.Sorted(maps.Keys(p.certs)) {
		if name != "TrustAnchorRootCertificate.crt" {
			q.Chain = append(q.Chain, p.certs[name])
		}
	}
	for _, f := range c.CRLPath {
		q.CRLs = append(q.CRLs, p.crls[f])
	}
	for _, name := range c.InitialPolicySet {
		policy := "2.5.29.32.0"
		if n, ok := strings.CutPrefix(name, "NIST-test-policy-"); ok {
			policy = "2.16.840.1.101.3.2.1.48." + n
		}
		q.Policies = append(q.Policies, policy)
	}
	return q
}
