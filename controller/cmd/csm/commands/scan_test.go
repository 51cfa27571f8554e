//go:build components

package commands_test

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestAScanPutsACertificateIntoTheInventory(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	host, port, _ := strings.Cut(server.Listener.Addr().String(), ":")
	sum := sha256.Sum256(server.Certificate().Raw)
	id := hex.EncodeToString(sum[:4])
	u := startController(t, "")
	create := "inventory scan create lab " + host + " --owner group:dba --ports " + port
	u.prints(3, create, "csm inventory scan allow")
	u.prints(0, "inventory scan allow "+host+"/32 --max-rate 70 --yes")
	u.prints(0, "inventory scan ranges", host+"/32 70")
	u.prints(0, create, "lab")
	u.prints(0, "inventory scan run lab --wait", "succeeded")
	u.prints(0, "inventory scan list", "lab")
	u.prints(0, "inventory scan get lab", "last run: complete", "1 open ports")
	u.prints(0, "inventory scan endpoints lab", host+":"+port, "TLS")
	u.prints(0, "inventory list --source network", id, "unmanaged")
	u.prints(0, "inventory get "+id, host+":"+port, "group:dba")
	u.prints(2, "inventory scan update lab --rate 0", "at least 1")
	u.prints(0, "inventory scan update lab --every 7d", "next run", port, "last run: complete")
	u.prints(0, "inventory get "+id, "group:dba")
	u.prints(0, "inventory scan update lab --deep example.com@"+host+":"+port+" wrong.test@"+host+":"+port, "last run: partial")
	u.prints(0, "inventory scan endpoints lab", "no longer a target")
	u.prints(4, "inventory scan prune lab example.com --yes", "no unconfirmed result")
	u.prints(0, "inventory scan prune lab --yes")
	u.omits("inventory scan endpoints lab", "no longer a target")
	u.prints(0, "inventory scan run lab --wait")
	u.prints(0, "inventory scan endpoints lab", "is not for wrong.test", "not a trusted CA")
	u.prints(10, "compliance status --fail-on not-met", "baseline 1") // it assesses first
	u.prints(0, "compliance finding list --rule chain-name", "wrong.test")
	u.omits("compliance finding list --rule chain-name", "example.com@")
	u.prints(0, "compliance status pci-dss 3.7.5", "does not fetch the revocation lists")
	u.prints(0, "compliance status pci-dss 3.7.8 --fail-on not-met")
	u.prints(10, "compliance status pci-dss 3.7.8 --fail-on unknown")
	u.prints(2, "compliance status --fail-on met")
	u.prints(0, "inventory scan delete lab --yes")
	u.omits("inventory list", id)
	u.prints(0, "inventory scan disallow "+host+"/32 --yes")
	u.prints(3, create, "csm inventory scan allow")
}
