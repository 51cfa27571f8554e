//go:build components

package commands_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

// withLeaver returns an administrator, and the certificate of a second one, bob, who also has a user.
func withLeaver(t *testing.T) (ada, certificate user) {
	t.Parallel()
	ada = newUser(t)
	ada.w.Cluster("prod")

	ada.prints(0, "user create bob --no-password")
	ada.prints(0, "access grant administrator bob --system")
	return ada, ada.holding("bob", "administrator", rest.SystemScope)
}

func TestDisablingAUserEndsThePersonForGood(t *testing.T) {
	ada, certificate := withLeaver(t)
	ada.prints(0, "user create robert --no-password")
	ada.prints(0, "access grant viewer robert")
	ada.prints(0, "user update bob --same-person user:robert")
	linked, _ := ada.withKey("--user robert")

	certificate.prints(0, "user create ci --no-password")
	certificate.prints(0, "access grant administrator ci --system")
	service, serviceKey := certificate.withKey("--user ci")
	service.prints(0, "cluster join-command prod/kept --ip 10.0.0.8")

	own, _ := certificate.withKey("--user bob")
	child, _ := own.withKey("--user ci")
	grandchild, _ := child.withKey("--user ci")
	certificate.prints(0, "cluster join-command prod/n1 --ip 10.0.0.7")
	certificate.prints(0, "system join-command")
	certificate.prints(0, "user link ci")

	ada.prints(0, "user disable bob --dry-run", "ends: the same person's account certificate:bob", "ends: the same person's account user:robert",
		"ends: join token", "ends: controller join token", "ends: login link of ci")
	ada.prints(0, "user disable bob", "ended: the same person's account certificate:bob", "keeps working: API key "+serviceKey)
	ada.prints(0, "user enable bob")

	certificate.prints(3, "whoami", "was revoked")
	for _, ended := range []user{linked, own, child, grandchild} {
		ended.prints(7, "whoami")
	}
	service.prints(0, "whoami")

	var got []string
	for _, e := range ada.auditEntries("--action", "person.end-credential") {
		got = append(got, e.Resource)
	}
	if want := 5; len(got) != want {
		t.Errorf("got the ends of %q, want %d: two keys, two tokens and a link", got, want)
	}
}

func TestOneAccountCanBeDisabledWhileThePersonStays(t *testing.T) {
	ada, certificate := withLeaver(t)
	own, _ := ada.withKey("--user bob")

	ada.prints(0, "user disable bob --only-this-account", "not changed: the same person's account certificate:bob")
	certificate.prints(0, "user enable bob")
	own.prints(7, "whoami")
}

func TestTheLastAdministratorKeepsBothAccounts(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	ada.typing(password).prints(0, "user create ada --password-stdin")
	ada.prints(0, "access grant administrator ada --system")

	ada.prints(3, "user disable ada", "without an administrator")
	ada.prints(0, "user get ada", "active")
}

func TestRevokingACertificateOnTheHostEndsItsUser(t *testing.T) {
	ada, certificate := withLeaver(t)
	own, _ := ada.withKey("--user bob")

	ada.must(access.New(ada.w.Log.Store, ada.w.Log).EndPerson(t.Context(), "bob", "local", "left"))
	certificate.prints(3, "whoami", "was revoked")
	own.prints(7, "whoami")
	ada.prints(0, "user get bob", "disabled")
}

func TestDeletingAUserEndsThePerson(t *testing.T) {
	ada, certificate := withLeaver(t)

	ada.prints(0, "user delete bob --dry-run", "ends: the same person's account certificate:bob")
	ada.prints(0, "user delete bob --yes")
	certificate.prints(3, "whoami", "was revoked")
	ada.prints(4, "user get bob")
}

func TestDeletingAKeyEndsTheKeysMadeWithIt(t *testing.T) {
	ada, _ := withLeaver(t)
	first, firstID := ada.withKey("--user bob")
	second, secondID := first.withKey("--user bob")
	third, _ := second.withKey("--user bob")
	fourth, _ := third.withKey("--user bob")
	unrelated, _ := ada.withKey("--user bob")

	ada.prints(0, "user apikey delete --orphan "+firstID)
	second.prints(0, "whoami")

	ada.prints(0, "user apikey delete "+secondID, "ends too (2)")
	third.prints(7, "whoami")
	fourth.prints(7, "whoami")
	unrelated.prints(0, "whoami")
}

func TestAPersonsPageShowsHerGroupsAndTheKeysThatSheHasSeen(t *testing.T) {
	ada, certificate := withLeaver(t)
	ada.prints(0, "user group add ops bob")
	ada.prints(0, "access grant operator group:ops")
	certificate.prints(0, "user create ci --no-password")
	_, key := certificate.withKey("--user ci")

	ada.prints(0, "user disable bob --dry-run", "has seen: the API key "+key)
	ada.prints(0, "user disable bob", "run `csm user apikey delete "+key)
	ada.prints(0, "user get bob", "through group:ops", "has seen")
}

func TestTheDoctorListsPeopleWhoWereEndedByHalfBeforeTheUpgrade(t *testing.T) {
	t.Parallel()
	ada := newUserOf(t, resttest.Start(t, resttest.Options{Unfinalized: true}))
	for _, name := range []string{"bob", "eve", "sam"} {
		ada.prints(0, "user create "+name+" --no-password")
		ada.holding(name, "viewer", rest.SystemScope)
	}
	ada.prints(0, "user disable bob")
	ada.must(access.New(ada.w.Log.Store, ada.w.Log).RevokeAdmin(t.Context(), "eve", "local", "left"))

	ada.w.Log.Upgrade(t)
	ada.prints(0, "user disable sam --only-this-account")
	wantListed := func(want int) {
		t.Helper()
		if out := ada.run("doctor").out; strings.Count(out, "has ended, but the same person") != want {
			t.Errorf("want %d people in: %s", want, out)
		}
	}
	wantListed(2)

	ada.prints(0, "user disable bob --only-this-account")
	ada.prints(0, "user disable eve")
	wantListed(0)
}
