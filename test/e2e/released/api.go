//go:build linux

package released

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
)

// Node is what these tests read of a node. It is written down here because the fields belong to the released API: a view of today's
// packages would be renamed with them.
type Node struct {
	Name, State, Why string
	Incarnation      uint64
	Agent            struct{ Connected bool }
	Store            []struct {
		Generation, Installed     uint64
		State, LeafSha256, Proven string
		NotAfter                  time.Time
	} `json:"stores"`
}

// Proved reports whether a neighbour has seen the certificate that the node installed last.
func (n Node) Proved() bool {
	return len(n.Store) == 1 && n.Store[0].State == "proven" && n.Store[0].LeafSha256 != "" && n.Store[0].Installed == n.Store[0].Generation
}

// List returns the nodes of a ring.
func (s *System) List(ctx context.Context, r fleetsim.Ring) ([]Node, error) {
	var page struct{ Items []Node }
	err := s.API.Do(ctx, http.MethodGet, "/v1/tenants/default/clusters/"+r.Cluster+"/nodes?pageSize=500", nil, &page)
	return page.Items, err
}

// Request is a certificate request with a new key.
func Request(name string) (string, error) {
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return "", err
	}
	der, err := x509.CreateCertificateRequest(rand.Reader,
		&x509.CertificateRequest{Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}}, key)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})), err
}

// RequestFile writes such a request into the folder of the system and returns its path.
func (s *System) RequestFile(name string) (string, error) {
	request, err := Request(name)
	if err != nil {
		return "", err
	}
	path := filepath.Join(s.Dir, name+".csr")
	return path, os.WriteFile(path, []byte(request), 0o600)
}

// history lists what a system must still show years later.
var history = []string{
	"/v1/system/auditEntries?pageSize=500",
	"/v1/system/backups",
	"/v1/tenants/default/authorities",
	"/v1/tenants/default/certificates?pageSize=500",
	"/v1/tenants/default/clusters",
	"/v1/tenants/default/clusters/idle/joinTokens",
	"/v1/tenants/default/clusters/prod/nodes",
	"/v1/tenants/default/clusters/prod/nodes/n00001/moves",
	"/v1/tenants/default/clusters/prod/nodes/n00001/proofs",
	"/v1/tenants/default/clusters/prod/rollouts",
	"/v1/tenants/default/clusters/stage/nodes",
	"/v1/tenants/default/clusters/stage/rollouts",
	"/v1/tenants/default/trustDomains",
	"/v1/tenants/default/trustDomains/prod/rotations",
}

// Answers asks for the history: each path with what the API says.
func (s *System) Answers(ctx context.Context) (map[string]any, error) {
	all := map[string]any{}
	for _, path := range history {
		var answer any
		if err := s.API.Do(ctx, http.MethodGet, path, nil, &answer); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		all[path] = answer
	}
	return all, nil
}

func (s *System) answers() string { return filepath.Join(s.Dir, "answers.json") }

// Write keeps answers in the fixture.
func (s *System) Write(answers map[string]any) error {
	b, err := json.MarshalIndent(answers, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(s.answers(), b, 0o600)
}

// Written are the answers of the release.
func (s *System) Written() (answers map[string]any, err error) {
	b, err := os.ReadFile(s.answers())
	if err != nil {
		return nil, err
	}
	return answers, json.Unmarshal(b, &answers)
}
