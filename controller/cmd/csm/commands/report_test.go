//go:build components

package commands_test

import (
	"bytes"
	"testing"
)

func TestAReportIsSavedRunScheduledAndDeleted(t *testing.T) {
	t.Parallel()
	u := startController(t, "")
	u.prints(0, "certificate issue --ca root --csr "+u.requestFile("app.example"))
	u.prints(0, "report sources", "certificates", "notAfter")
	u.prints(0, "report preview --group-by key", "P-384")
	u.prints(0, "report set keys --title Keys --group-by key --chart bar")
	u.prints(0, "report list", "expiry", "keys")
	u.prints(0, "report run keys --format csv --out ~/keys.csv", u.path("keys.csv"))
	u.prints(0, "report download --out ~/again.csv "+u.onlyID("report files"), u.path("again.csv"))
	if file := u.read(u.path("keys.csv")); !bytes.Contains(file, []byte("P-384")) || !bytes.Equal(file, u.read(u.path("again.csv"))) {
		t.Errorf("the report lacks the key, or its second download differs:\n%s", file)
	}
	u.prints(0, "report schedule set weekly --report keys --every monday --at 07:00")
	u.prints(0, "report schedule list", "weekly keys", "monday", "07:00")
	u.prints(3, "report delete keys --yes", "weekly")
	u.prints(0, "report schedule delete weekly --yes")
	u.prints(0, "report delete keys --yes")
	u.omits("report list", "Keys")
}
