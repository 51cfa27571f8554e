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
	for _, s := range n.Store {
		current := s.LeafSha256 != "" && s.Installed == s.Generation
		if s.State != "proven" || !current {
			return false
		}
	}
	return len(n.Store) > 0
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

// Answers returns what the API says at each path.
func (s *System) Answers(ctx context.Context, paths []string) (map[string]any, error) {
	all := map[string]any{}
	for _, path := range paths {
		answer, err := s.readPages(ctx, path, "")
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		all[path] = answer
	}
	return all, nil
}

// readPages returns a response. For a list it adds the items of all further pages.
func (s *System) readPages(ctx context.Context, path, token string) (page map[string]any, err error) {
	if err := s.API.Do(ctx, http.MethodGet, path+token, nil, &page); err != nil || page["nextPageToken"] == nil {
		return page, err
	}
	rest, err := s.readPages(ctx, path, fmt.Sprint("&pageToken=", page["nextPageToken"])) // long lists have a pageSize in their path
	items, _ := page["items"].([]any)
	more, _ := rest["items"].([]any)
	page["items"] = append(items, more...)
	return page, err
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
