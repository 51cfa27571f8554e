//go:build components

package commands_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/server/localadmin"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestASecretIsSplitAndJoinedOffline(t *testing.T) {
	t.Parallel()
	u := newOfflineUser(t)
	u.typing("open sesame").prints(0, "key split --need 2 --of 3 --out-dir ~/")
	if secret := u.prints(0, "key combine ~/share-3.txt ~/share-1.txt"); strings.TrimSpace(secret) != "open sesame" {
		t.Errorf("the shares give %q", secret)
	}
	u.prints(2, "key combine ~/share-2.txt ~/share-2.txt")
}

func TestTheKeysThatProtectAllOthersAreReplaced(t *testing.T) {
	t.Parallel()
	u := startController(t, "")
	before := u.prints(0, "key kek list -o json", "csm1")
	u.prints(0, "key kek rotate --reason yearly --yes --wait", "csm1 open file")
	if u.prints(0, "key kek list -o json") == before {
		t.Error("the key-encryption key is the same")
	}
	u.prints(0, "key recovery check ~/recovery.key", "opens")
	u.confirms("key recovery replace --out ~/new.key --reason left")
	u.prints(0, "key recovery check ~/new.key", "opens")
	u.prints(3, "key recovery check ~/recovery.key")
	u.prints(0, "certificate issue --ca root --csr "+u.requestFile("app.example"), "BEGIN CERTIFICATE")
}

func withWaitingShare(t *testing.T) (user, keyring.Secret) {
	u := newUser(t)
	public, share, err := keyring.NewRecovery()
	u.must(err)
	u.must(u.w.Keyring.ReplaceRecovery(t.Context(), public, "test", ""))
	u.must(u.w.Keyring.StoreShare(t.Context(), share, "test"))
	return u, share
}

func TestAShareThatWasReplacedWhileItWaitedCanStillBeReceived(t *testing.T) {
	t.Parallel()
	u, _ := withWaitingShare(t)
	u.confirms("key recovery replace --out ~/new.key --reason left")

	u.prints(0, "key recovery download --out ~/old.key --yes", "the previous recovery share")
	u.prints(3, "key recovery check ~/old.key", "have deleted their copy")
	u.prints(4, "key recovery download --out ~/again.key --yes")
}

func TestAShareWaitsUntilItsReceiptIsProved(t *testing.T) {
	t.Parallel()
	u, share := withWaitingShare(t)

	u.prints(0, "key recovery download --out ~/saved.key --yes", "saved.key")
	u.prints(2, "key recovery download --out ~/saved.key --yes", "cannot write")
	if err := u.w.Keyring.ConfirmShare(t.Context(), make([]byte, 32), "test", "", false); !fault.HasReason(err, "wrong-recovery-share") {
		t.Errorf("a wrong receipt: got %v, want a refusal", err)
	}

	u.prints(0, "key recovery check ~/saved.key", "have deleted their copy")
	u.must(u.w.Keyring.StoreFoundShare(t.Context(), share))
	u.prints(4, "key recovery download --out ~/again.key --yes", "a person has received it")
}

func TestTwoCustodiansUnsealAController(t *testing.T) {
	t.Parallel()
	ada := startController(t, "seal: {type: file, also: [{type: custodians}]}")
	_, err := localadmin.Add(t.Context(), ada.config, "bob", "admin", ada.path("bob.pem"))
	ada.must(err)
	ada.prints(0, "key custodians replace --need 2 --of 3 --out-dir ~/ --yes --wait")
	ada.prints(0, "key custodians get", "2 of 3")
	ada.stop()
	ada.config.Seal = settings.SealConfig{Type: "custodians"}
	ada.start()
	ada.awaits("system unseal --share ~/share-1.txt", "1 of 2")
	ada.prints(0, "system unseal --share ~/share-3.txt --cert ~/bob.pem --key ~/bob.pem", "2 of 2")
	ada.awaits("certificate issue --ca root --csr "+ada.requestFile("app.example"), "BEGIN CERTIFICATE")
}

func TestACAOfASystemWithOneRegionIssuesAtOnce(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "ca create second")
	u.prints(0, "certificate issue --ca second --csr "+u.requestFile("app.example"), "BEGIN CERTIFICATE")
}
