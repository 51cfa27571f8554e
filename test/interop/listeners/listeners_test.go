//go:build linux && components

// Package listeners_test tries the real programs that open ports beside Cassandra.
package listeners_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func freeTarget(t *testing.T) listener.Target {
	number, err := port.Free()
	must(t, err)
	return listener.Target{Host: "127.0.0.1", Port: uint16(number), Timeout: 10 * time.Second}
}

// serve starts a program, and waits until the target takes connections.
func serve(t *testing.T, target listener.Target, spec process.Spec) {
	spec.Log = filepath.Join(spec.Dir, "log")
	p, err := process.Start(spec)
	must(t, err)
	t.Cleanup(p.Kill)

	err = controllers.Eventually(t.Context(), 2*time.Minute, func() error {
		conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", target.Port))
		if err != nil {
			return err
		}
		return conn.Close()
	})
	if err != nil {
		t.Fatalf("wait for %s: %v\n%s", spec.Name, err, p.Tail(20))
	}
}

func expect(t *testing.T, target listener.Target, service listener.Service, access listener.Access) {
	t.Helper()
	if got := listener.Try(t.Context(), target); got.Service != service || got.Access != access {
		t.Errorf("expecting %q: got %+v, want the service %q and the access %q", target.Expected, got, service, access)
	}
}

// startMedusa runs the gRPC service as K8ssandra does. grpc holds further lines of that section.
func startMedusa(t *testing.T, dir, grpc string) listener.Target {
	const settings = "[storage]\nstorage_provider = local\nbucket_name = backups\nbase_path = %s\nfqdn = localhost\n" +
		"[cassandra]\nresolve_ip_addresses = False\n[grpc]\nenabled = 1\nport = %d\n%s"

	target := freeTarget(t)
	must(t, os.WriteFile(filepath.Join(dir, "medusa.ini"), fmt.Appendf(nil, settings, dir, target.Port, grpc), 0o600))

	python := filepath.Join(thirdparty.PythonOf(t, thirdparty.MedusasPython, "cassandra-medusa==0.31.0", "grpcio-health-checking"), "bin", "python")
	serve(t, target, process.Spec{Name: "Medusa", Dir: dir, Path: python, Args: []string{"-m", "medusa.service.grpc.server", "server.py", "medusa.ini"}})
	return target
}

func TestMedusaIsOpenByDefault(t *testing.T) {
	tier.Full(t)
	target := startMedusa(t, t.TempDir(), "")
	expect(t, target, listener.Medusa, listener.Open)

	target.Expected = listener.Medusa
	expect(t, target, listener.Medusa, listener.Open)
}

func TestMedusaIsGuardedAfterTheRemedy(t *testing.T) {
	tier.Full(t)
	dir := t.TempDir()
	thirdparty.Run(t, dir, "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=medusa", "-keyout", "key", "-out", "cert")

	target := startMedusa(t, dir, fmt.Sprintf("tls_cert = %[1]s/cert\ntls_key = %[1]s/key\nca_cert = %[1]s/cert\n", dir))
	target.Expected = listener.Medusa
	expect(t, target, listener.Medusa, listener.Guarded)
}

func TestASlowJMXExporterIsRecognisedByItsOption(t *testing.T) {
	tier.Full(t)
	java, _ := thirdparty.Java(t)
	jars, err := filepath.Glob(thirdparty.Jars(t, "io.prometheus.jmx", "jmx_prometheus_javaagent", "1.0.1") + "javaagent*")
	if err != nil || len(jars) != 1 {
		t.Fatalf("the exporter's jar: got %q and %v, want one", jars, err)
	}

	dir, target := t.TempDir(), freeTarget(t)
	must(t, os.WriteFile(filepath.Join(dir, "exporter.yaml"), []byte("rules: [{pattern: '.*'}]\n"), 0o600))
	source, err := filepath.Abs("testdata/Slow.java")
	must(t, err)

	argument := fmt.Sprintf("-javaagent:%s=127.0.0.1:%d:exporter.yaml", jars[0], target.Port)
	serve(t, target, process.Spec{Name: "JVM", Dir: dir, Path: java, Args: []string{argument, source}})
	must(t, controllers.Eventually(t.Context(), time.Minute, func() error {
		_, err := os.Stat(filepath.Join(dir, "registered"))
		return err
	}))
	expect(t, target, "", listener.Unknown)

	option, _ := listener.ParseOption(argument)
	if option.Port != target.Port {
		t.Fatalf("port of the option: got %d, want %d", option.Port, target.Port)
	}
	target.Expected = option.Service
	expect(t, target, listener.Metrics, listener.ReadOnly)
}
