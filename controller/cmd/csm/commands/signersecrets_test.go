//go:build components

package commands_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestWhatASignerPrintsIsStoredWithoutSecrets(t *testing.T) {
	t.Parallel()
	u, _ := withSignerScript(t, `echo 'no zone: GET https://ada:hunter2@dns.example/add?token=hunter2 API_KEY=hunter2' >&2; exit 2`)
	n := newOrderingNode(u, "command:desk")
	n.mustOrder()
	n.w.RunLoop(sendOrders)

	for _, line := range []string{"audit search --action order.stop -o json", "doctor", "ca orders corp", "ca test corp -c prod"} {
		r := n.run(n.words(line)...)
		if got := r.out + r.err; !hasText(got, "no zone") || strings.Contains(got, "hunter2") {
			t.Errorf("csm %s: got %s, want the error without its secrets", line, got)
		}
	}
}

func TestAnApprovalStoresNoKeyThatCameWithACertificate(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--action", "import-ca")
	key, err := certificate.EncodeKeyPEM(signertest.NewKey(t))
	ada.must(err)
	root := certificate.EncodePEM(signertest.NewRoot(t, "Company", ada.w.Log.Clock.Now()).Certificate)
	body, err := json.Marshal(map[string]string{"signer": "person", "root": string(key) + string(root)})
	ada.must(err)

	const path = "tenants/default/authorities/corp:setSigner"
	ada.rest(path, string(body))
	id := sam.onlyID("approval list")
	if got := sam.prints(0, "approval get -o json "+id, "BEGIN CERTIFICATE"); strings.Contains(got, "PRIVATE KEY") {
		t.Errorf("got an approval with the key: %s", got)
	}

	sam.approves(id)
	if status, text := ada.rest(path, string(body)); status != http.StatusOK {
		t.Errorf("after the approval: got %d %s, want 200", status, text)
	}
}
