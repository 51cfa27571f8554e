package cli

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestOnlyAFieldForKeysMayHoldAPrivateKey(t *testing.T) {
	for _, key := range []string{"-----BEGIN PRIVATE KEY-----\nAAAA", "request\n-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA",
		"PuTTY-User-Key-File-3: ssh-ed25519", `{"keys":[{"kty":"EC","x":"AA","d":"AA"}]}`} {
		quoted, err := json.Marshal(key)
		if err != nil {
			t.Fatal(err)
		}

		for _, body := range []string{`{"recipient":%s}`, `{"requests":[{"csr":%s}]}`, `{"keys":[%s]}`} {
			// The client has no controller, so it can only refuse.
			_, err := new(client).send(t.Context(), call{Body: json.RawMessage(fmt.Sprintf(body, quoted))})
			if !fault.HasReason(err, "private-key") {
				t.Errorf("%s with %s: got %v, want a refusal", body, quoted, err)
			}
		}
		if err := checkNoPrivateKey(fmt.Appendf(nil, `{"clientKey":%s,"reason":"lost PRIVATE KEY"}`, quoted)); err != nil {
			t.Errorf("%s as clientKey: got %v, want no error", quoted, err)
		}
	}
}
