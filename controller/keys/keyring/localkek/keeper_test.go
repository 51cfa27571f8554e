package localkek_test

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/localkek"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// alone is a quorum of one that leads.
type alone struct{ *statetest.Log }

func (alone) Status(context.Context) (consensus.Status, error) { return consensus.Status{}, nil }
func (alone) IsLeader() bool                                   { return true }
func (alone) TransferLeadership(_ context.Context, n string) error {
	return errors.New("no other voter")
}

type world struct {
	*testing.T
	log *statetest.Log
	dir string
	// shares of two sets: the second is in force.
	old, lines []string
}

func (w world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// start is a start of the controller. Its keeper runs until stop.
func (w world) start(sealers ...keyring.Sealer) (k *localkek.Keeper, stop func()) {
	w.Helper()
	kek, err := keyring.ReadKEK(w.dir, sealers[0], sealers[1:]...)
	w.must(err)
	_ = kek.Open()
	ring := keyring.New(w.log.Store, w.log, kek, "csm1")
	_ = ring.Unseal(w.Context())
	k = &localkek.Keeper{Controller: "csm1", KEK: kek, Ring: ring, Quorum: alone{w.log}, Store: w.log.Store,
		Clock: w.log.Clock, Logger: slog.New(slog.DiscardHandler), Outside: []string{"vault"}}
	ctx, cancel := context.WithCancel(w.Context())
	ended := make(chan error, 1)
	go func() { ended <- k.Run(ctx) }()
	return k, func() { cancel(); w.must(<-ended) }
}

func (w world) replace(k *localkek.Keeper) (lines []string) {
	w.Helper()
	p, err := pair.New()
	w.must(err)
	private, err := p.Private()
	w.must(err)
	shares, err := shamir.Split(private, 2, 3)
	w.must(err)
	for _, s := range shares {
		lines = append(lines, s.String())
	}
	w.must(k.Ring.SetCustodians(w.Context(), keyring.Custodians{Set: shares[0].Set(), Need: 2, Of: 3, Public: p.Public()}, "ada", ""))
	w.until(func(s keyring.KEKStatus) bool { return s.Custodians == shares[0].Set() })
	return lines
}

// until waits for what the controller says of itself.
func (w world) until(so func(keyring.KEKStatus) bool) {
	w.Helper()
	reader := keyring.New(w.log.Store, w.log, nil, "reader")
	var last []keyring.KEKStatus
	for range 500 {
		all, err := reader.KEKStatuses(w.Context())
		w.must(err)
		if last = all; so(all[0]) {
			return
		}
		time.Sleep(10 * time.Millisecond)
		w.log.Clock.Advance(5 * time.Second) // the keeper may have begun to rest just now
	}
	w.Fatalf("it never came to that: %+v", last[0])
}

// sealed is a controller that only custodians open.
func sealed(t *testing.T) world {
	w := world{T: t, log: statetest.New(t, keyring.Module(), members.Module()), dir: filepath.Join(t.TempDir(), "kek")}
	file := keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")}
	kek, err := keyring.CreateKEK(w.dir, file)
	w.must(err)
	public, _, err := keyring.NewRecovery()
	w.must(err)
	w.must(keyring.New(w.log.Store, w.log, kek, "csm1").Initialise(t.Context(), "test", public))
	k, stop := w.start(file, &keyring.CustodianSealer{})
	w.old = w.replace(k)
	w.lines = w.replace(k)
	stop()
	return w
}

// vault is a seal that is out of reach at the start.
type vault struct {
	keyring.FileSealer
	back *atomic.Bool
}

func (vault) Kind() string { return "vault" }

func (v vault) Open(sealed, aad []byte) (keyring.Secret, error) {
	if !v.back.Load() {
		return keyring.Secret{}, fault.New(fault.Unavailable, "vault-away", "Vault does not answer")
	}
	return v.FileSealer.Open(sealed, aad)
}

func TestASealThatComesBackOpensTheControllerWithoutItsCustodians(t *testing.T) {
	w := sealed(t)
	v := vault{keyring.FileSealer{Path: filepath.Join(t.TempDir(), "key")}, &atomic.Bool{}}
	custodians := &keyring.CustodianSealer{}
	kek, err := keyring.ReadKEK(w.dir, custodians, v)
	w.must(err)
	w.must(kek.OpenByShares(w.lines[:2]))
	w.must(kek.Reseal())

	k, stop := w.start(v, &keyring.CustodianSealer{})
	w.until(func(s keyring.KEKStatus) bool { return !s.SealedSince.IsZero() && s.Problem == "Vault does not answer" })
	v.back.Store(true)
	w.log.Clock.Advance(time.Minute)
	w.until(func(s keyring.KEKStatus) bool { return s.SealedSince.IsZero() && s.Problem == "" })
	if !k.Ring.Unsealed() {
		t.Error("the keyring is not open")
	}
	stop()
}

func TestTwoCustodiansOpenAControllerAndEverythingElseIsRefused(t *testing.T) {
	w := sealed(t)
	k, stop := w.start(&keyring.CustodianSealer{})
	w.until(func(s keyring.KEKStatus) bool { return !s.SealedSince.IsZero() && s.Need == 2 })
	give := func(k *localkek.Keeper, actor, line, reason string, have int, open bool) {
		t.Helper()
		p, err := k.Give(t.Context(), actor, line, false)
		if reason != "" && !fault.HasReason(err, reason) ||
			reason == "" && (err != nil || p != localkek.Progress{Have: have, Need: 2, Open: open}) {
			t.Errorf("%s: %+v %v", actor, p, err)
		}
	}
	give(k, "ada", w.old[0], "other-share", 0, false)
	give(k, "ada", "csm-share-1:AAAA", "bad-share", 0, false)
	give(k, "ada", w.lines[0], "", 1, false)
	give(k, "ada", w.lines[1], "one-custodian", 0, false)
	give(k, "bob", w.lines[0], "share-used", 0, false)

	stop() // it starts over
	k, stop = w.start(&keyring.CustodianSealer{})
	w.until(func(s keyring.KEKStatus) bool { return s.Have == 0 })
	give(k, "bob", w.lines[1], "", 1, false)
	w.log.Clock.Advance(shamir.GatherFor + time.Minute) // and once more
	w.until(func(s keyring.KEKStatus) bool { return s.Have == 0 })

	w.log.Lose(fault.New(fault.Unavailable, "no-leader", "there is no leader")) // what is not in the audit log does not count
	give(k, "ada", w.lines[0], "no-leader", 0, false)
	w.log.Lose(nil)
	give(k, "ada", w.lines[0], "", 1, false)
	if _, err := k.Give(t.Context(), "bob", w.lines[1], true); err != nil {
		t.Errorf("a dry run: %v", err)
	}
	give(k, "bob", w.lines[1], "", 2, true)
	if !k.Ring.Unsealed() {
		t.Error("the keyring is not open")
	}
	give(k, "cy", w.lines[2], "kek-open", 0, true)
	w.until(func(s keyring.KEKStatus) bool { return s.SealedSince.IsZero() && s.Need == 0 })
	stop()

	var told []string
	for _, e := range w.log.Events(t) {
		line := e.Actor + ": " + e.Reason
		if e.Code != "" {
			line += ": " + e.Code
		}
		told = append(told, line)
	}
	for _, want := range []string{"system: csm1 started sealed", "ada: csm1 refused a share: other-share",
		"bob: csm1 refused a share: share-used", "bob: share 2, 2 of 2 to open csm1",
		"system: the shares given to csm1 expired, or it started again", "system: 2 custodians opened csm1"} {
		if !strings.Contains(strings.Join(told, "\n"), want) {
			t.Errorf("the audit log lacks %q:\n%s", want, strings.Join(told, "\n"))
		}
	}
}
