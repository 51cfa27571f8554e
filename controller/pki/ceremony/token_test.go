//go:build unix && components

package ceremony

import (
	"os"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/kryoptic"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestAPowerCutAtAnyStepLeavesOneKeyInTheToken(t *testing.T) {
	t.Parallel()
	rudehsm.UseHelper(t)
	survives(t, func() string { return keepToken(rudehsm.NewToken(t, "root", "1234")) })
}

func keepToken(token *rudehsm.Token) string { return keepIn(rudehsm.SoftHSM, token.Env[0]) }

func keepIn(module, environment string) string {
	return "{token: {module: " + module + ", label: root, environment: [" + environment + "]}}"
}

func TestATokenThatKnowsMLDSAHoldsBothKeys(t *testing.T) {
	tier.Full(t) // building such a token takes minutes
	rudehsm.UseHelper(t)
	token := kryoptic.NewToken(t, "root", "123456")
	m := newMeeting(t, keepIn(token.Module, token.Env[0]))
	m.pin = token.PIN
	_, err := m.session(false).Run(t.Context())
	must(t, err)
	_, err = m.sign(request(t, "root eu-west 1", algorithm.MLDSA65))
	must(t, err)
	if _, err := os.Stat(m.path("root/root.keys.sealed")); err == nil {
		t.Error("a key is outside of the token")
	}
	_, err = Verify(m.path("root"))
	must(t, err)
}

func TestARootInATokenIsNotMadeTwiceInAnotherFolder(t *testing.T) {
	rudehsm.UseHelper(t)
	m := newMeeting(t, keepToken(rudehsm.NewToken(t, "root", "1234")))
	s := m.session(false)
	s.PIN = []byte("9999")
	_, err := s.Run(t.Context())
	wantReason(t, err, "wrong-pin")
	_, err = m.session(false).Run(t.Context())
	must(t, err)
	issuer, err := m.sign(request(t, "root eu-west 1", ""))
	must(t, err)
	b, err := os.ReadFile(issuer)
	must(t, err)
	chain, err := certificate.DecodePEM(b)
	must(t, err)
	must(t, certificate.CheckAlternative(chain[0].RawTBSCertificate, m.root()))
	s = m.session(false)
	s.Folder = m.path("second")
	_, err = s.Run(t.Context())
	wantReason(t, err, "root-exists")
	if files := run(t, m.dir, "ls root second; cat root/transcript.jsonl"); strings.Contains(files, "1234\"") {
		t.Error("the PIN stands in the folder")
	}
}
