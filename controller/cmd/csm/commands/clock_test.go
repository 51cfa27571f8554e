//go:build components

package commands_test

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/outage"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	aYear      = 365 * 24 * time.Hour
	internalCA = "tenants/default/authorities/internal"
	issueTill  = "certificate issue --server-key P-384 --ca internal --subject till --out ~/"
)

func (u user) jumpClock(by time.Duration) {
	u.w.Log.Jump(u.t, by)
	u.w.Pass(0)
}

func TestAYearsJumpDisablesNoUserAndEndsNoKey(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	ada.prints(0, "user create ci --no-password")
	ada.prints(0, "access grant viewer ci --system")
	program, _ := ada.withKey("--user ci")

	ada.jumpClock(aYear + 40*24*time.Hour)
	ada.w.RunLoop("prune sessions and unused users")
	program.prints(7, "whoami")
	ada.as(ada.w.Admin("bob")).prints(0, "access grant auditor ci --system")
	ada.jumpClock(-aYear - 40*24*time.Hour)

	program.prints(0, "whoami", "ci")
	program.prints(3, "cluster create prod --ca internal")
	ada.prints(0, "access grant administrator ci --system")
	ada.prints(0, "access explain cluster:create --as ci", "administrator")
}

func TestPruningGoesOnOnceTheClockIsConfirmed(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "user create ci --no-password")
	u.jumpClock(aYear)
	u = u.as(u.w.Admin("bob"))
	u.prints(0, issueTill+"till.pem")
	u.w.RunLoop("prune sessions and unused users")
	u.omits("user list", "disabled")

	u.prints(2, "system confirm-clock --yes")
	u.prints(3, "system confirm-clock --reason checked")
	u.prints(0, "system confirm-clock --reason checked --yes", "confirmed")
	u.w.RunLoop("prune sessions and unused users")

	u.prints(0, "user list", "disabled")
	u.prints(0, "audit search --filter action=clock.confirm", "bob")
}

func TestWhatWasSignedInTheFutureIsValidAfterTheCorrection(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, issueTill+"stolen.pem")
	readList := func() *x509.RevocationList {
		for block, rest := pem.Decode([]byte(u.prints(0, "ca crl internal/eu-1 --pem"))); block != nil; block, rest = pem.Decode(rest) {
			list, err := x509.ParseRevocationList(block.Bytes)
			if u.must(err); len(list.RevokedCertificateEntries) > 0 {
				return list
			}
		}
		t.Fatal("no list holds the revoked certificate")
		return nil
	}

	u.jumpClock(24 * time.Hour)
	u.prints(0, "certificate revoke ~/stolen.pem --why keyCompromise --yes")
	ahead := readList()
	u.jumpClock(-24 * time.Hour)

	list, now := readList(), u.w.Log.Clock.Now()
	if list.ThisUpdate.After(now) || list.Number.Cmp(ahead.Number) <= 0 {
		t.Errorf("got the list %s of %s, want one above %s that is valid at %s", list.Number, list.ThisUpdate, ahead.Number, now)
	}
	if revoked := list.RevokedCertificateEntries; len(revoked) != 1 || revoked[0].RevocationTime.After(now) {
		t.Errorf("got the entries %+v, want one that is revoked by %s", revoked, now)
	}

	u.jumpClock(24 * time.Hour)
	_, err := u.w.Authorities.CreateIssuer(t.Context(), internalCA, "eu", "ada")
	u.must(err)
	u.jumpClock(-24 * time.Hour)
	u.prints(0, issueTill+"next.pem -o json", "issuers/eu-2")

	_, err = u.w.Authorities.CreateIssuer(t.Context(), internalCA, "eu", "ada")
	u.must(err)
	u.prints(0, issueTill+"last.pem -o json", "issuers/eu-3")
}

func TestAStateClockThatIsStuckAheadStopsNoIssuingDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	u := newUserOf(t, resttest.Start(t, resttest.Options{Unfinalized: true}))
	u.w.Log.Clock.Advance(time.Hour)
	u.prints(0, issueTill+"ahead.pem")

	u.w.Log.Clock.Advance(-time.Hour)
	u.prints(0, issueTill+"after.pem")

	if !u.w.Log.Store.IsStuckAhead(u.w.Log.Clock.Now()) {
		t.Error("the state clock has gone back before the upgrade was finalized")
	}
}

// watchSigning runs the checks of a short outage, and calls between before each.
func (u user) watchSigning(othersIssue bool, between func()) {
	for range 2 {
		between()
		u.must(u.w.Outages.Check(u.t.Context(), othersIssue))
		u.w.Pass(outage.Lasts)
	}
}

func (u user) wantSigning(signs, pages bool) {
	u.t.Helper()
	if got := u.w.Outages.Signs(); got != signs {
		u.t.Errorf("the controller signs: got %t, want %t", got, signs)
	}
	if f, got := u.findingOfType(u.w.Client(&u.w.Ada), "signing-fails"); got != pages {
		u.t.Errorf("got the finding %+v, want one: %t", f, pages)
	}
}

func TestACAWithoutAnIssuerPagesAlthoughNoClientAsks(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.watchSigning(false, func() {})
	u.wantSigning(true, false)

	u.confirms("ca retire internal/eu-1 --reason mistake")
	u.watchSigning(true, func() {})
	u.wantSigning(false, false)
	u.watchSigning(false, func() {})
	u.wantSigning(false, true)
	u.prints(2, "check controllers", "signs no certificates")

	u.watchSigning(false, func() { u.prints(5, issueTill+"till.pem") })
	u.prints(0, "ca create-issuer internal --region eu")
	u.watchSigning(false, func() {})
	u.wantSigning(true, false)
}

func TestFailingRequestsPageWhateverTheCause(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	fail := func(code fault.Code, reason string) func() {
		return func() { u.w.Outages.Note(internalCA, fault.New(code, reason, "it fails")) }
	}

	u.watchSigning(false, fail(fault.Refused, "not-allowed"))
	u.watchSigning(false, fail(fault.Unavailable, "signer-busy"))
	u.wantSigning(true, false)

	u.watchSigning(true, fail(fault.Internal, "unheard-of"))
	u.wantSigning(false, true)
	var ready struct{ OK bool }
	answer, err := u.w.Client(nil).Get(u.w.Server.URL + "/readyz?verbose=true")
	u.must(err)
	defer answer.Body.Close()
	if u.must(json.NewDecoder(answer.Body).Decode(&ready)); ready.OK {
		t.Error("the controller is ready, although only others sign")
	}

	u.prints(0, issueTill+"till.pem")
	u.watchSigning(false, func() {})
	u.wantSigning(true, false)
}
