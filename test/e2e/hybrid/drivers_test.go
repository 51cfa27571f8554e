//go:build linux && components

package hybrid

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

// Versions of the drivers; that of Go is in go.mod.
const (
	javaDriver   = "4.19.3"
	pythonDriver = "cassandra-driver==3.30.1"
	nodeDriver   = "cassandra-driver@4.10.0"
	cqlsh        = "cqlsh==6.2.2"
)

// driver is software that connects by a snippet of the page.
type driver struct {
	// language of the snippet.
	language string
	// certificate is what the snippet says of the application's certificate. Without it only the snippet as it stands is tried.
	certificate *regexp.Regexp
	// program writes the snippet into a folder, and gives the command that writes a row with it and reads it. Behind
	// the command come the name of the client and the value of the row.
	program func(t *testing.T, dir, snippet string) (command string)
}

var drivers = map[string]driver{
	"Go":     {"go", regexp.MustCompile(`CertPath: .*?, KeyPath: "[^"]*"`), ofGo},
	"Python": {"python", regexp.MustCompile(`(?m)^context.load_cert_chain.*$`), ofPython},
	"Node":   {"js", regexp.MustCompile(`(?m)^ *cert: .*$`), ofNode},
	"cqlsh":  {"ini", regexp.MustCompile(`(?m)^user(cert|key) .*\n`), ofCqlsh},
	"Java":   {"hocon", regexp.MustCompile(`(?m)^ *keystore-.*$`), ofJava},
	"Java with JKS": {"hocon", nil, func(t *testing.T, dir, snippet string) string {
		return ofJava(t, dir, asJKS.Replace(snippet))
	}},
}

func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// use is the rest of a program, which uses what the snippet has made.
func use(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	must(t, err)
	return string(text)
}

func ofGo(t *testing.T, dir, snippet string) string {
	source := write(t, dir, "main.go", strings.Replace(use(t, "application.go.txt"), "// SNIPPET", snippet, 1))
	program := filepath.Join(dir, "application")
	thirdparty.Run(t, "../../..", "go", "build", "-o", program, source)
	return program
}

func ofPython(t *testing.T, dir, snippet string) string {
	return python(t, "python") + " " + write(t, dir, "application.py", snippet+use(t, "application.py"))
}

func ofNode(t *testing.T, dir, snippet string) string {
	return "NODE_PATH=" + thirdparty.Node(t, nodeDriver) + " node " + write(t, dir, "application.js", snippet+use(t, "application.js"))
}

// python is a program of the environment that has cqlsh and the driver of Python, which cqlsh uses.
func python(t *testing.T, program string) string {
	return filepath.Join(thirdparty.Python(t, cqlsh, pythonDriver), "bin", program)
}

func ofCqlsh(t *testing.T, dir, snippet string) string {
	return fmt.Sprintf("sh %s %s --cqlshrc %s", write(t, dir, "application.sh", use(t, "application.sh")),
		python(t, "cqlsh"), write(t, dir, "cqlshrc", snippet))
}

func ofJava(t *testing.T, dir, snippet string) string {
	java, _ := thirdparty.Java(t)
	source, err := filepath.Abs("testdata/Application.java")
	must(t, err)
	write(t, dir, "application.conf", snippet)
	return fmt.Sprintf("STORE_PASSWORD=%s %s -XX:TieredStopAtLevel=1 -cp '%s:%s' %s", password, java, dir,
		thirdparty.Jars(t, "org.apache.cassandra", "java-driver-core", javaDriver), source)
}
