//go:build linux && components

package tools_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

// install returns a folder of the cache, which fill fills again whenever a list of packages in testdata changes.
func install(t *testing.T, list string, fill func(dir string)) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", list))
	if err != nil {
		t.Fatal(err)
	}

	return thirdparty.Folder(t, fmt.Sprintf("tools-%s-%.4x", list, sha256.Sum256(text)), func(dir string) {
		if err := os.WriteFile(filepath.Join(dir, list), text, 0o600); err != nil {
			t.Fatal(err)
		}
		fill(dir)
	})
}

// pythonTools returns the folder with the programs of Medusa, Spark and cqlsh. pip would need many minutes for them.
func pythonTools(t *testing.T) string {
	t.Helper()
	uv := filepath.Join(thirdparty.Python(t, "uv==0.14.0"), "bin", "uv")
	return filepath.Join(install(t, "requirements.txt", func(dir string) {
		thirdparty.Run(t, dir, thirdparty.MedusasPython, "-m", "venv", "--without-pip", "env")
		thirdparty.Run(t, dir, uv, "pip", "install", "--quiet", "--compile-bytecode", "--python", "env", "-r", "requirements.txt")
	}), "env", "bin")
}

// jars returns the class path of the libraries that a file in testdata lists.
func jars(t *testing.T, pom string) string {
	t.Helper()
	_, maven := thirdparty.Java(t)
	return filepath.Join(install(t, pom, func(dir string) {
		thirdparty.Run(t, dir, maven, "-B", "-q", "-f", pom,
			"org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies", "-DoutputDirectory=lib")
	}), "lib", "*")
}
