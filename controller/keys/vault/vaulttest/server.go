//go:build linux

// Package vaulttest runs a real HashiCorp Vault for tests. A test fails when there is none and none can be installed.
//
// Vault is under the Business Source License 1.1: the tests run the program, and nothing of it is linked or shipped.
package vaulttest

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// Server is a running Vault. It starts unsealed and stops when the test ends.
type Server struct {
	// Address is https://127.0.0.1:port. It stays the same after Kill and Restart.
	Address string
	// RootToken may do everything.
	RootToken string
	// CA signed the server's certificate.
	CA *Authority

	t       testing.TB
	dir     string
	keys    []string
	process *process.Process
}

// Any threshold of the shares unseal the server.
const shares, threshold = 3, 2

// Start starts a Vault with file storage.
func Start(t testing.TB) *Server {
	t.Helper()
	dir := t.TempDir()
	return start(t, dir, map[string]any{"file": map[string]any{"path": filepath.Join(dir, "storage")}})
}

// StartMember starts a Vault with in-memory storage that supports high availability. It is the only member of its cluster.
func StartMember(t testing.TB) *Server {
	t.Helper()
	return start(t, t.TempDir(), map[string]any{"inmem_ha": map[string]any{}})
}

func start(t testing.TB, dir string, storage map[string]any) *Server {
	t.Helper()
	s := &Server{t: t, dir: dir, CA: NewAuthority(t)}
	s.CA.Issue("server")
	cert, key := s.CA.Files("server")
	listen, cluster := freeAddress(t), freeAddress(t)
	s.Address = "https://" + listen
	config, err := json.Marshal(map[string]any{
		"storage": storage, "api_addr": s.Address, "cluster_addr": "https://" + cluster, "disable_mlock": true, "log_level": "warn",
		"listener": map[string]any{"tcp": map[string]any{"address": listen, "cluster_address": cluster, "tls_cert_file": cert,
			"tls_key_file": key}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(s.configPath(), config, 0o600); err != nil {
		t.Fatal(err)
	}
	s.Restart()
	t.Cleanup(s.Kill)
	return s
}

func freeAddress(t testing.TB) string {
	t.Helper()
	n, err := port.Free()
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("127.0.0.1:%d", n)
}

func (s *Server) configPath() string { return filepath.Join(s.dir, "vault.json") }

// Restart starts the server with its existing storage, and unseals it.
func (s *Server) Restart() {
	s.t.Helper()
	path, err := program()
	if err != nil {
		s.t.Fatal(err)
	}
	s.process, err = process.Start(process.Spec{Name: "vault", Path: path, Args: []string{"server", "-config", s.configPath()},
		Log: filepath.Join(s.dir, "log")})
	if err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	root := s.Root()
	if err := s.process.Settle(ctx, 20*time.Millisecond, func() bool {
		_, err := root.Sys().SealStatusWithContext(ctx)
		return err == nil
	}); err != nil {
		s.t.Fatal(err)
	}
	if s.keys == nil {
		made, err := root.Sys().Init(&api.InitRequest{SecretShares: shares, SecretThreshold: threshold})
		if err != nil {
			s.t.Fatal(err)
		}
		s.keys, s.RootToken = made.Keys, made.RootToken
	}
	s.Unseal()
}

// Kill ends the server as a crash would.
func (s *Server) Kill() { s.process.Kill() }

// Root returns a client with the root token.
func (s *Server) Root() *api.Client {
	s.t.Helper()
	c := api.DefaultConfig()
	c.Address, c.MaxRetries = s.Address, 0
	if err := c.ConfigureTLS(&api.TLSConfig{CACert: s.CA.Path()}); err != nil {
		s.t.Fatal(err)
	}
	v, err := api.NewClient(c)
	if err != nil {
		s.t.Fatal(err)
	}
	v.ClearNamespace()
	v.SetToken(s.RootToken)
	return v
}

// Write writes with the root token and returns the response.
func (s *Server) Write(path string, body map[string]any) *api.Secret {
	s.t.Helper()
	out, err := s.Root().Logical().Write(path, body)
	if err != nil {
		s.t.Fatal(err)
	}
	return out
}

// Seal seals the server, as an operator does.
func (s *Server) Seal() {
	s.t.Helper()
	if err := s.Root().Sys().Seal(); err != nil {
		s.t.Fatal(err)
	}
}

// Unseal unseals the server and waits until it serves requests.
func (s *Server) Unseal() {
	s.t.Helper()
	root := s.Root()
	for _, key := range s.keys[:threshold] {
		if _, err := root.Sys().Unseal(key); err != nil {
			s.t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := s.process.Settle(ctx, 10*time.Millisecond, func() bool {
		_, err := root.Auth().Token().LookupSelfWithContext(ctx)
		return err == nil
	}); err != nil {
		s.t.Fatal(err)
	}
}
