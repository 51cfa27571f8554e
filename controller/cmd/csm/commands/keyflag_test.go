//go:build components

package commands_test

import (
	"os"
	"path/filepath"
	"testing"
)

func TestKeyIsTheClientsKeyOnEveryCommand(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	request := filepath.Join(t.TempDir(), "app.csr")
	if err := os.WriteFile(request, []byte(u.w.CSR("app.example")), 0o600); err != nil {
		t.Fatal(err)
	}
	_, c := u.issued(u.w.CSR("other.example"))
	name := c["name"].(string)
	leaked, _ := u.issued(u.w.CSR("leaked.example"))
	u.env["HOME"] = t.TempDir() // no context: the flags are the only login
	run := func(args ...string) result {
		return u.run(append(args, "--server", u.w.Server.URL, "--ca-pin", u.w.Pin, "--cert", u.w.AdaCert, "--key", u.w.AdaKey)...)
	}

	u.ok(run("certificate", "issue", "--ca", "internal", "--csr", request))
	u.ok(run("certificate", "export", name))
	u.ok(run("certificate", "revoke", name, "--yes"))
	u.ok(run("certificate", "revoke", "--public-key", leaked, "--yes"))
	u.ok(run("ca", "create", "second", "--key-protection", "any"))
	u.says(2, run("certificate", "revoke", "--yes"), "name one certificate")
	u.says(2, run("ca", "import", "ring", "--chain", request), "--key-file")
}

func TestAnUnknownKeyProtectionIsRefusedWithTheKnownOnes(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.says(2, u.run("ca", "create", "prod", "--key-protection", "pkcs11"), "hsm, vault, any")
	u.says(2, u.run("ca", "csr", "prod", "--region", "eu", "--key-protection", "HSM"), "hsm, vault, any")
}
