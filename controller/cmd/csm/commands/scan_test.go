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
	create := "scan create lab " + host + " --owner group:dba --ports " + port
	u.prints(3, create, "csm scan allow")
	u.prints(0, "scan allow "+host+"/32 --max-rate 70 --yes")
	u.prints(0, "scan ranges", host+"/32 70")
	u.prints(0, create, "lab")
	u.prints(0, "scan run lab --wait", "succeeded")
	u.prints(0, "scan list", "lab")
	u.prints(0, "scan get lab", "last run: complete", "1 open ports")
	u.prints(0, "scan endpoints lab", host+":"+port, "TLS")
	u.prints(0, "inventory list --source network", id, "unmanaged")
	u.prints(0, "inventory get "+id, host+":"+port, "group:dba")
	u.prints(2, "scan update lab --rate 0", "at least 1")
	u.prints(0, "scan update lab --every 7d", "next run", port, "last run: complete")
	u.prints(0, "inventory get "+id, "group:dba")
	u.prints(3, "scan update lab "+host+"/32", "not confirmed")
	u.prints(0, "scan delete lab --yes")
	u.omits("inventory list", id)
	u.prints(0, "scan disallow "+host+"/32 --yes")
	u.prints(3, create, "csm scan allow")
}
