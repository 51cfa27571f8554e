package authorityapi

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
)

func TestListsThatCannotBeRenewedAreAProblemBeforeTheyEnd(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	in := func(d time.Duration) revocation.Due { return revocation.Due{At: now.Add(d)} }
	const day = 24 * time.Hour
	none := revocation.Due{Unsigned: true}
	for name, c := range map[string]struct {
		end  revocation.End
		want string
	}{
		"renewed":               {revocation.End{Lists: in(84 * time.Hour), Deltas: in(12 * time.Hour), Signer: in(84 * time.Hour)}, ""},
		"sealed, or elsewhere":  {revocation.End{}, ""},
		"a list is late":        {revocation.End{Lists: in(2 * day), Deltas: in(12 * time.Hour), Signer: in(4 * day)}, "warning crl-late"},
		"a list ends":           {revocation.End{Lists: in(time.Hour), Deltas: none, Signer: none}, "error crl-late"},
		"no list":               {revocation.End{Lists: none, Deltas: none, Signer: none}, "error crl-late"},
		"a delta list is late":  {revocation.End{Lists: in(4 * day), Deltas: in(time.Hour), Signer: in(4 * day)}, "warning crl-late"},
		"no signer":             {revocation.End{Lists: in(4 * day), Deltas: in(day), Signer: none}, "warning ocsp-late"},
		"the signer is not new": {revocation.End{Lists: in(4 * day), Deltas: in(day), Signer: in(2 * day)}, "warning ocsp-late"},
	} {
		got := ""
		for _, x := range revocationConditions([]revocation.End{c.end}, now) {
			got += x.Severity + " " + x.Type
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
