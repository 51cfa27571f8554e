//go:build linux && components

package database_test

import (
	"archive/zip"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/rolering"
)

func TestARingWithPasswords(t *testing.T) {
	h := start(t, "4.1.10", rolering.Options{Datacenters: []string{"dc1"}})
	node := h.Ring.Nodes[0]
	h.contains(h.csm("db", "status", "-o", "json"), `"login": "password"`)

	h.run("the default password is a problem of the cluster", func(h harness) {
		h.csm("db", "check")
		h.contains(h.exits(differs, "status", "-o", "json"), "default-password-set")
	})

	h.run("a role keeps the password of an administrator", func(h harness) {
		file := readerOnly + "  - {name: shop, login: true, member_of: [shop_reader], grants: [{keyspace: shop, permissions: [SELECT, MODIFY]}]}\n"
		h.apply(file)
		h.cql("ALTER ROLE shop WITH PASSWORD = 'secret'")
		h.contains(h.apply(file), "no changes")
		certificate, err := h.certificate("spiffe://example.net/shop")
		h.must(err)
		session := h.reader(client(node, certificate, "shop", "secret"))
		h.apply(readerOnly)
		h.isRefused(session)
		h.contains(h.exits(differs, "db", "plan", "-f", h.write("bad.yaml", "roles: [{name: x, login: true, identities: [spiffe://example.net/x]}]")),
			"needs Cassandra 5.0")
	})
	h.run("temporary access expires on an open session", expires)
	h.run("temporary access is revoked", revokesAccess)
	h.run("access that could not end is refused", func(h harness) {
		node.Kill()
		h.must(rolering.EditYAML(node, "CassandraAuthorizer", "AllowAllAuthorizer"))
		h.must(node.Start())
		h.must(node.WaitReady(h.t.Context()))
		h.contains(h.exits(refused, "db", "access", "request", "--role", "shop_reader", "--reason", "test"), "AllowAllAuthorizer", "keeps its access")
		h.contains(h.exits(refused, "db", "plan"), "does not enforce permissions")
	})
}

type accessRequest struct{ Name, LoginRole, Bundle, Reason string }

// temporaryAccess requests the role shop_reader, has it approved, and opens a session with the bundle's credentials.
func (h harness) temporaryAccess(duration, reason string) (accessRequest, *gocql.Session) {
	h.t.Helper()
	file := filepath.Join(h.t.TempDir(), "access.zip")
	request := []string{"db", "access", "request", "--role", "shop_reader", "--ttl", duration, "--reason", reason, "--out", file}
	h.approve(h.exits(running, request...))
	h.csm(request...)

	archive, err := zip.OpenReader(file)
	h.must(err)
	defer archive.Close()
	read := func(name string) []byte {
		content, err := fs.ReadFile(archive, name)
		h.must(err)
		return content
	}
	var login struct{ Username, Password string }
	h.must(json.Unmarshal(read("config.json"), &login))
	certificate, err := tls.X509KeyPair(read("cert"), read("key"))
	h.must(err)
	session := h.reader(client(h.Ring.Nodes[0], certificate, login.Username, login.Password))

	var list struct{ Items []accessRequest }
	h.must(json.Unmarshal([]byte(h.csm("db", "access", "list", "-o", "json")), &list))
	for _, r := range list.Items {
		if r.Reason == reason {
			return r, session
		}
	}
	h.t.Fatalf("the request is not listed: %+v", list)
	return accessRequest{}, nil
}

func expires(h harness) {
	h.contains(h.exits(refused, "db", "access", "request", "--role", "cassandra", "--reason", "test"), "superuser")
	h.contains(h.exits(refused, "db", "access", "request", "--role", "Shop_reader", "--reason", "test"), "does not exist")
	h.exits(invalid, "db", "access", "request", "--role", "shop_reader", "--ttl", "25h", "--reason", "test")
	r, session := h.temporaryAccess("45s", "incident")
	h.await(r.LoginRole, is("ended"))
	h.isRefused(session)
	h.contains(h.csm("db", "access", "get", r.Name), "expired", "no access from")
}

func revokesAccess(h harness) {
	early, session := h.temporaryAccess("1h", "ended early")
	reviewed, other := h.temporaryAccess("1h", "reviewed")
	h.contains(h.exits(refused, "db", "disconnect", "--dry-run"), "still has access")
	h.csm("db", "access", "revoke", early.Name, "--yes")
	h.await(early.LoginRole, is("ended"))
	h.isRefused(session)
	h.must(h.read(other))

	h.csm("db", "review", "start", "bundles")
	h.csm("db", "review", "revoke", "bundles", reviewed.LoginRole, "--yes")
	h.await(reviewed.LoginRole, is("ended"))
	h.isRefused(other)
	h.eventually(func() error { // the bundle learns of the proof a moment later
		if out := h.csm("bundle", "get", reviewed.Bundle); !strings.Contains(out, "revoked") {
			return errors.New(out)
		}
		return nil
	})
}
