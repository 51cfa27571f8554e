package authority_test

import (
	"context"
	"crypto/rand"
	"maps"
	"sync"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const month = 30 * 24 * time.Hour

// classical is an authority that is made quickly, with an issuing CA for eu-west.
func (w *world) classical(t *testing.T, validity time.Duration) (*authority.Authority, *authority.Issuer) {
	t.Helper()
	a, err := w.CreateRoot(ctx, "default", "internal",
		authority.CreateOptions{Validity: validity, Signatures: authority.ClassicalSignatures, Actor: "test"})
	must(t, err)
	return a, w.issuer(t, a, "eu-west")
}

// later is the same system on a controller whose clock is ahead: to advance the clock of the state by years takes a minute.
func (w *world) later(t *testing.T, d time.Duration, o authority.Options) *controller {
	t.Helper()
	ring := keyring.New(w.log.Store, w.log, w.kek, "c1")
	must(t, ring.Unseal(ctx))
	return newController(w.log, ring, clockwork.NewFakeClockAt(w.log.Clock.Now().Add(d)), o)
}

// states of the issuing CAs of the authority "internal".
func (w *world) states(t *testing.T) map[string]authority.State {
	t.Helper()
	a, err := w.Get(ctx, authority.Name("default", "internal"))
	must(t, err)
	out := map[string]authority.State{}
	for _, i := range a.Issuers {
		if i.Kind == authority.Issuing {
			out[i.Name[len(a.Name+"/issuers/"):]] = i.State
		}
	}
	return out
}

func (w *world) wantStates(t *testing.T, want map[string]authority.State) {
	t.Helper()
	if got := w.states(t); !maps.Equal(got, want) {
		t.Errorf("issuing CAs %v, want %v", got, want)
	}
}

func TestAnOldIssuingCAGetsOneSuccessorAndIsRetiredAfterItsLastLeaf(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a, old := w.classical(t, 0)
	must(t, w.Upkeep(ctx))
	w.wantStates(t, map[string]authority.State{"eu-west-1": authority.Active})

	w.log.Clock.Advance(time.Minute) // the successor is younger
	sum := certificate.Fingerprint(old.Certificate.Raw)
	_, err := w.log.Propose(ctx,
		state.Proposal{Actor: "t", Command: &clusterv1.RecordCertificate{Tenant: "default", Der: []byte("leaf"), Serial: []byte{7},
			Issuer: old.Name, IssuerSha256: sum[:], KeySha256: []byte("key"), NotAfterMs: w.log.Clock.Now().Add(24 * month).UnixMilli()}})
	must(t, err)
	var all sync.WaitGroup
	for range 3 { // controllers that all think that they lead, and their restarts
		s := w.later(t, 23*month, authority.Options{})
		all.Go(func() {
			for range 2 {
				if err := s.Upkeep(ctx); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	w.wantStates(t, map[string]authority.State{"eu-west-1": authority.Active, "eu-west-2": authority.Active})
	young, err := w.later(t, 23*month, authority.Options{}).IssuerFor(ctx, a.Name, "eu-west")
	must(t, err)
	if young.Name == old.Name || certificate.SameKey(young.Certificate.PublicKey, old.Certificate.PublicKey) {
		t.Errorf("%s signs", young.Name)
	}
	must(t, young.Certificate.CheckSignatureFrom(a.Issuers[0].Certificate))

	end := w.later(t, 25*month, authority.Options{})
	must(t, end.Upkeep(ctx))
	w.wantStates(t, map[string]authority.State{"eu-west-1": authority.Retired, "eu-west-2": authority.Active})
	_, err = end.CRL(ctx, old.PublicID, 0)
	must(t, err)
}

func TestNothingIsReplacedWhereThatIsSwitchedOffOrTheRootEndsToo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.classical(t, 0)
	must(t, w.later(t, 30*month, authority.Options{KeepIssuers: true}).Upkeep(ctx))
	w.wantStates(t, map[string]authority.State{"eu-west-1": authority.Active})

	w = newWorld(t)
	w.classical(t, 36*month)
	must(t, w.later(t, 35*month, authority.Options{}).Upkeep(ctx))
	w.wantStates(t, map[string]authority.State{"eu-west-1": authority.Active})
}

func TestAnIssuingCAIsRenewedWithItsKeyOrWithAnother(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.root(t) // hybrid: the second key must go along
	old := w.issuer(t, a, "eu-west")
	w.log.Clock.Advance(time.Minute)
	must(t, w.CheckRenew(ctx, old.Name))
	renewed, err := w.Renew(ctx, old.Name, "ada", "audit")
	must(t, err)
	if !certificate.SameKey(renewed.Certificate.PublicKey, old.Certificate.PublicKey) ||
		!renewed.Certificate.NotAfter.After(old.Certificate.NotAfter) ||
		renewed.PublicID == old.PublicID || renewed.Signatures() != authority.HybridSignatures {
		t.Errorf("%s until %s", renewed.Name, renewed.Certificate.NotAfter)
	}
	_, err = w.CRL(ctx, renewed.PublicID, 0)
	must(t, err)
	w.wantStates(t, map[string]authority.State{"eu-west-1": authority.Retired, "eu-west-1-r2": authority.Active})
	_, err = w.Renew(ctx, old.Name, "ada", "again")
	wantReason(t, err, "issuer-not-active")

	young, err := w.Rekey(ctx, renewed.Name, "ada", "audit")
	must(t, err)
	if certificate.SameKey(young.Certificate.PublicKey, old.Certificate.PublicKey) {
		t.Error("the new issuing CA has the old key")
	}
	w.wantStates(t, map[string]authority.State{"eu-west-1": authority.Retired, "eu-west-1-r2": authority.Retired,
		"eu-west-3": authority.Active})
	wantReason(t, w.CheckRenew(ctx, a.Issuers[0].Name), "root-renewal")
	wantReason(t, w.CheckRenew(ctx, authority.SystemName+"/issuers/root"), "system-root")
}

// mute is a keyring whose keys cannot be used.
type mute struct{ *keyring.Keyring }

func (mute) Signer(context.Context, string) (keyring.Signer, error) {
	return nil, context.DeadlineExceeded
}

func TestWithoutTheRootsKeyNoKeyIsLeftBehind(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.classical(t, 0)
	count := func() (n int) {
		must(t, w.log.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
			return q.QueryRowContext(ctx, `SELECT count(*) FROM keys`).Scan(&n)
		}))
		return n
	}
	before := count()
	ring := keyring.New(w.log.Store, w.log, w.kek, "c1")
	must(t, ring.Unseal(ctx))
	err := authority.New(w.log.Store, w.log, mute{ring}, clockwork.NewFakeClockAt(w.log.Clock.Now().Add(30*month)),
		rand.Reader, authority.Options{}).Upkeep(ctx)
	wantReason(t, err, "root-unreachable")
	if n := count(); n != before {
		t.Errorf("%d keys, %d before", n, before)
	}
}
