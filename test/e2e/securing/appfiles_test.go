//go:build linux && components

package securing_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/shared/cassandra/jmx"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

// appFile is what an application takes from its file.
type appFile struct {
	bundlefile.Config
	driver *gocql.ClusterConfig
}

// awaitFile reads the file of an application, once the command has written it.
func (s system) awaitFile(app string) (f appFile) {
	s.t.Helper()
	var archive []byte
	s.must(controllers.Eventually(s.ctx, 10*time.Minute, func() (err error) {
		archive, err = os.ReadFile(filepath.Join(s.Dir, "shop-"+app+".zip"))
		return err
	}))

	files, _, err := bundlefile.Unpack(archive)
	s.must(err)
	s.must(json.Unmarshal(files["config.json"], &f.Config))
	own, err := tls.X509KeyPair(files["cert"], files["key"])
	s.must(err)

	config := &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	config.RootCAs.AppendCertsFromPEM(files["ca.crt"])
	f.driver = s.Login(config, f.Username, f.Password)
	return f
}

// wantJMX waits until the first node accepts a login, or refuses it. A nil login sends none.
func (s system) wantJMX(login *jmx.Login, want bool) {
	s.t.Helper()
	s.must(controllers.Eventually(s.ctx, 2*time.Minute, func() error {
		conn, err := jmx.Dial(s.ctx, "127.0.0.1", uint16(s.Ring.Nodes[0].JMX), login)
		if err == nil {
			conn.Close()
		}
		if (err == nil) != want {
			return errors.Join(fmt.Errorf("JMX: want success: %t", want), err)
		}
		return nil
	}))
}

func (s system) run(args ...string) {
	s.t.Helper()
	_, err := s.CSM(s.ctx, args...)
	s.must(err)
}

// runPlanned runs a command that needs the hash of its plan.
func (s system) runPlanned(args ...string) {
	s.t.Helper()
	out, err := s.Command(s.ctx, append(args, "--dry-run")...).CombinedOutput()
	hash := regexp.MustCompile(`--plan (\w+)`).FindSubmatch(out)
	if hash == nil {
		s.t.Fatalf("got %s and %v, want a plan", out, err)
	}
	s.run(append(args, "--plan", string(hash[1]))...)
}

func TestAnApplicationIsSetUpOnce(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 1, Env: true})
	s.must(plainring.Exec(s.Driver(nil), createShop, createTable))

	command := s.Secure(s.ctx, "--quiet-period", "1h", "--app", "orders", "--app", "medusa", "--add", "jmx-login,restore-port")
	orders, medusa := s.awaitFile("orders"), s.awaitFile("medusa")
	s.must(plainring.Exec(orders.driver, writeOrder))
	if orders.JMXPassword != "" {
		t.Error("got a login to JMX for orders, want one only for medusa")
	}

	if _, err := s.CSM(s.ctx, "db", "change-passwords", "--yes"); err == nil {
		t.Error("got new passwords during the run, want a refusal")
	}

	s.must(s.Control(s.ctx, "resume", "--quiet-period", "0s", "--allow-client", "all"))
	_, err := command.Wait()
	s.must(err)
	s.must(plainring.Exec(orders.driver, writeOrder))
	s.run("db", "check")
	s.prints("protection prove shop", "jmx-login") // it fails if a required protection was not tried

	t.Run("JMX asks for the login of a live bundle", func(t *testing.T) {
		s, login := system{s.System, t, s.ctx}, &jmx.Login{User: medusa.JMXUsername, Password: medusa.JMXPassword}
		s.wantJMX(nil, false)
		s.wantJMX(login, true)
		s.runPlanned("cluster", "reissue", "--reason", "the agent reloads with its login")

		s.run("bundle", "renew", "shop-medusa", "--out", "shop-medusa.zip", "--replace")
		renewed := s.awaitFile("medusa")
		s.run("bundle", "revoke", "shop-medusa", "--version", "1", "--yes", "--wait", "--reason", "replaced")
		s.wantJMX(&jmx.Login{User: renewed.JMXUsername, Password: renewed.JMXPassword}, true)
		s.wantJMX(login, false)
		if plainring.Connects(medusa.driver) == nil {
			t.Error("got a session with the revoked file, want a refusal")
		}
	})

	t.Run("scripts and later applications", func(t *testing.T) {
		s := system{s.System, t, s.ctx}
		s.run("app", "create", "orders")
		s.run("bundle", "create", "orders", "--out", "own.zip")

		s.run("cluster", "secure", "shop", "--yes", "--app", "Spark Jobs", "--grant", "Spark Jobs=shop", "--app", "unused")
		s.must(plainring.Exec(s.awaitFile("spark-jobs").driver, writeOrder))

		s.run("ca", "create", "next", "--region", "eu")
		plan, err := s.CSM(s.ctx, "rotation", "plan", "--to", "next", "-o", "json")
		s.must(err)
		if !strings.Contains(plan, "bundle shop-unused") || strings.Contains(plan, "does not wait") {
			t.Errorf("got the plan %s, want one that waits for shop-unused", plan)
		}
	})

	if !strings.Contains(s.yaml(), "ssl_storage_port: 7000") {
		t.Errorf("got %s, want ssl_storage_port: 7000", s.yaml())
	}
	session, err := orders.driver.CreateSession()
	s.must(err)
	defer session.Close()

	s.must(s.Control(s.ctx, "rollback"))
	s.waitsFor("tls-client")
	s.must(s.Control(s.ctx, "resume", "--allow-client", "all"))
	s.until(plainring.State("rolled-back"))
	s.wantJMX(nil, true)
	if !strings.Contains(s.yaml(), "ssl_storage_port: 7001") {
		t.Errorf("after the rollback: got %s, want ssl_storage_port: 7001", s.yaml())
	}
	s.runPlanned("db", "disconnect")
}
