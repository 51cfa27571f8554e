// Package holder records the hosts that renew an application's certificate or bundle, and the certificate that each one uses.
//
// A holder's certificate changes only when that holder confirms another. Each certificate that it gets joins its lineage in the
// same transaction, so a new key never escapes a revocation. README.md gives the reasons.
package holder

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Holder is one set of files on one host.
type Holder struct {
	// Name is tenants/T/applications/A/holders/ID. Bundle is a full name, or empty.
	Name, Bundle string
	Lineage
	// Location is HOST:PATH as the holder reports it. It is empty if the holder sent none, and in a tenant that is bound to regions.
	Location string
	// SHA256 and KeySHA256 identify the certificate in use.
	SHA256, KeySHA256   []byte
	NotBefore, NotAfter time.Time
	// ContactTime lags by up to ContactEvery.
	ContactTime time.Time
	// ProblemCode is the reason code of the last failure. It is empty once a check has succeeded.
	ProblemCode, Problem string
	ProblemTime          time.Time
	CreateTime           time.Time
	Revision             uint64
	// problemSHA256 is the certificate with which the last failure was reported.
	problemSHA256 []byte

	// LedgerState, Template and Issuer are those of the certificate. They are empty if the ledger lacks it.
	LedgerState, Template, Issuer string
}

const (
	// ContactEvery is how often a holder without news is recorded.
	ContactEvery = time.Hour
	// silentAfter allows for a holder that cron runs once a day.
	silentAfter = 26 * time.Hour
)

// The states of a holder.
const (
	Renewing = "renewing"
	Failing  = "failing"
	Silent   = "silent"
	Expired  = "expired"
	Revoked  = "revoked"
)

// State returns Renewing only for a holder whose last check is recent and succeeded.
func (h Holder) State(now time.Time) string {
	switch {
	case h.IsRevoked():
		return Revoked
	case !now.Before(h.NotAfter):
		return Expired
	case h.ProblemCode != "":
		return Failing
	case now.Sub(h.ContactTime) > silentAfter:
		return Silent
	}
	return Renewing
}

// OtherCopyFails reports whether a recent failure came from a certificate other than the confirmed one. Two hosts may then share
// this record, so confirming the same certificate again does not show that the failure has ended.
func (h Holder) OtherCopyFails(now time.Time) bool {
	return h.ProblemCode != "" && !bytes.Equal(h.problemSHA256, h.SHA256) && now.Sub(h.ContactTime) <= silentAfter
}

// IsRevoked reports whether the certificate in use is revoked.
func (h Holder) IsRevoked() bool { return h.LedgerState == string(ledger.Revoked) }

// Application returns the full name of the holder's application.
func (h Holder) Application() string { return resource.Parent(h.Name) }

// Certificate returns the full name of the certificate in use.
func (h Holder) Certificate() string { return ledger.Name(events.TenantOf(h.Name), h.SHA256) }

// ShortName returns APPLICATION/ID, as csm accepts it.
func (h Holder) ShortName() string {
	return resource.Last(h.Application()) + "/" + resource.Last(h.Name)
}

// Label names the holder in a message.
func (h Holder) Label() string {
	if h.Location == "" {
		return "holder " + h.ShortName()
	}
	return "holder " + h.ShortName() + " at " + h.Location
}

// idBytes is the length of the hash in a holder's name.
const idBytes = 8

// Name returns the full name of the holder of a lineage at a location. It is the same after a restore.
func Name(application string, origin []byte, location string) string {
	sum := sha256.Sum256(slices.Concat(origin, []byte(location)))
	return Kind.Name(application, hex.EncodeToString(sum[:idBytes]))
}

const actorPrefix = "holder:"

// Actor returns a holder's name in the ledger and the audit log. The application is last, because searches match that part.
func Actor(name string) string {
	return actorPrefix + resource.Last(name) + "/" + resource.Segment(name, "applications")
}

// nameOfActor is the inverse of Actor.
func nameOfActor(tenant, actor string) (name string, isHolder bool) {
	path, isHolder := strings.CutPrefix(actor, actorPrefix)
	if !isHolder {
		return "", false
	}
	id, application, _ := strings.Cut(path, "/")
	return Kind.Name(access.ApplicationName(tenant, application), id), true
}

// All returns the holders of all tenants.
func All(ctx context.Context, store *state.Store) ([]Holder, error) {
	return Kind.All(ctx, store)
}

// FullApplications returns the full names of the applications that have reached the limit of holders.
func FullApplications(ctx context.Context, store state.Viewer) ([]string, error) {
	return state.Select(ctx, store, state.Text, `SELECT substr(name, 1, length(name) - ?) FROM holders
		GROUP BY 1 HAVING count(*) >= ? ORDER BY 1`, len("/holders/")+hex.EncodedLen(idBytes), Kind.Max)
}
