package keyring_test

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/keyringtest"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// regions is a system with the controllers us1, eu1 and eu2. The tenants blue and red have a key each, and blue a blob.
type regions struct {
	*testing.T
	log           *statetest.Log
	us1, eu1, eu2 *keyring.Keyring
	share         keyring.Secret
	blob          []byte
}

func newRegions(t *testing.T) *regions {
	r := &regions{T: t, log: statetest.New(t, members.Module(), keyring.Module(), keyring.BindModule())}
	r.us1 = keyring.New(r.log.Store, r.log, kek(t), "us1")
	r.us1.SetRegion("us")
	public, share, err := keyring.NewRecovery()
	must(t, err)
	must(t, r.us1.Initialise(ctx, "test", public))
	keyringtest.Admit(t, r.log, "us1", "us", r.us1.Public())
	r.eu1, r.eu2, r.share = r.join("eu1", "eu"), r.join("eu2", "eu"), share
	for _, name := range []string{bluesKey, redsKey} {
		_, err := r.us1.CreateKey(ctx, name, algorithm.P384, "test")
		must(t, err)
	}
	r.blob, err = r.us1.SealFor(ctx, "tenants/blue", "blob", keyring.NewSecret([]byte("secret")))
	must(t, err)
	return r
}

func (r *regions) join(name, region string) *keyring.Keyring {
	return keyringtest.Join(r.T, r.log, r.us1, name, region)
}

// bind binds blue through one controller, and lets another do the holders' work.
func (r *regions) bind(through, holder *keyring.Keyring, regions ...string) {
	r.Helper()
	must(r, through.Bind(ctx, "blue", regions, "test", "law"))
	must(r, holder.SettleBindings(ctx))
}

func (r *regions) propose(command proto.Message) error {
	_, err := r.log.Propose(ctx, state.Proposal{Command: command, Actor: "test"})
	return err
}

func (r *regions) blue() *keyring.Binding {
	all, err := state.Read(ctx, r.log.Store, keyring.Bindings)
	must(r, err)
	if len(all) == 0 {
		return nil
	}
	return &all[0]
}

// opens checks that the keyrings can use blue's old and new data.
func (r *regions) opens(all ...*keyring.Keyring) {
	r.Helper()
	for _, k := range all {
		must(r, k.Unseal(ctx)) // a controller does so when the state says that a key changed
		signs(r, k, bluesKey)
		_, err := k.Open(ctx, "blob", r.blob)
		must(r, err)
		_, err = k.SealFor(ctx, "tenants/blue", "blob", keyring.NewSecret([]byte("more")))
		must(r, err)
	}
}

// locked checks that the keyrings can use nothing of blue, and are otherwise in order.
func (r *regions) locked(all ...*keyring.Keyring) {
	r.Helper()
	for _, k := range all {
		must(r, k.Unseal(ctx))
		_, err := k.Signer(ctx, bluesKey)
		wantReason(r, err, keyring.ReasonElsewhere)
		_, err = k.Open(ctx, "blob", r.blob)
		wantReason(r, err, keyring.ReasonElsewhere)
		_, err = k.CreateKey(ctx, bluesKey+"2", algorithm.P384, "test")
		wantReason(r, err, keyring.ReasonElsewhere)
		signs(r, k, redsKey)
	}
}

func (r *regions) wantHolders(names ...string) {
	r.Helper()
	if b := r.blue(); !slices.Equal(b.Holders, names) || !b.Settled() {
		r.Fatalf("binding = %+v, want it settled with the holders %v", b, names)
	}
}

func TestBindingTakesATenantsKeysFromOtherRegionsAndReplacesTheActiveOne(t *testing.T) {
	r := newRegions(t)
	known, err := keyring.DataKeyOf(r.blob)
	must(t, err)
	must(t, r.us1.Bind(ctx, "blue", []string{"eu"}, "test", "law"))
	if b := r.blue(); b.Active != "" || b.Narrowed.IsZero() {
		t.Fatalf("a controller outside has made or kept an active key: %+v", b)
	}
	r.locked(r.us1)
	must(t, r.eu2.SettleBindings(ctx))
	r.wantHolders("eu1", "eu2")
	if r.blue().Active == known {
		t.Error("the key that us1 knew is active")
	}
	r.opens(r.eu1, r.eu2)
	r.locked(r.us1)
}

func TestABindingIsWidenedMovedAndRemoved(t *testing.T) {
	r := newRegions(t)
	ap1 := r.join("ap1", "ap")
	r.bind(r.us1, r.eu1, "eu")
	wantReason(t, r.us1.Bind(ctx, "blue", []string{"eu", "us"}, "test", ""), keyring.ReasonElsewhere)
	wantReason(t, r.eu1.Bind(ctx, "blue", []string{"eu", "mars"}, "test", ""), "no-controller-in-region")
	r.bind(r.eu1, r.eu1, "us", "eu")
	r.opens(r.us1, r.eu1)
	r.locked(ap1)
	r.bind(r.eu1, ap1, "ap")
	r.wantHolders("ap1")
	r.opens(ap1)
	r.locked(r.us1, r.eu1)
	r.bind(ap1, ap1)
	if b := r.blue(); b != nil {
		t.Fatalf("still bound: %+v", b)
	}
	r.opens(r.us1, r.eu1, r.eu2, ap1, r.join("us2", "us"))
}

func TestApplyRefusesToWrapABoundKeyToAnotherRegion(t *testing.T) {
	r := newRegions(t)
	r.bind(r.us1, r.eu1, "eu")
	wraps := []*clusterv1.DekWrap{{Dek: r.blue().Active, Recipient: "us1", RecipientPublic: r.us1.Public(), Wrapped: []byte{1}}}
	wantReason(t, r.propose(&clusterv1.ShareDeks{Tenant: "blue", Wraps: wraps}), "dek-rotated")
	wantReason(t, r.propose(&clusterv1.WrapDeks{Wraps: wraps}), "dek-rotated")
	r.wantHolders("eu1", "eu2")
}

func TestControllersJoinAndLeaveThroughAControllerOutside(t *testing.T) {
	r := newRegions(t)
	r.bind(r.us1, r.eu1, "eu")
	eu3, us2 := r.join("eu3", "eu"), keyringtest.Join(t, r.log, r.eu1, "us2", "us")
	r.locked(eu3)
	must(t, r.eu1.SettleBindings(ctx))
	r.opens(eu3)
	r.locked(us2)

	remove := func(name string) (exposed bool, active string) {
		must(t, r.us1.CheckRemoval(ctx, name))
		must(t, r.propose(&clusterv1.RemoveMember{Name: name}))
		rotation, err := r.us1.Rotate(ctx, name, "test", "gone")
		must(t, err)
		must(t, eu3.SettleBindings(ctx))
		return slices.Contains(rotation.Exposed, bluesKey), r.blue().Active
	}
	before := r.blue().Active
	if exposed, active := remove("us2"); exposed || active != before {
		t.Errorf("removing a controller outside: exposed %v, key replaced %v", exposed, active != before)
	}
	if exposed, active := remove("eu1"); !exposed || active == before {
		t.Errorf("removing a holder: exposed %v, key replaced %v", exposed, active != before)
	}
	remove("eu2")
	r.wantHolders("eu3")
	r.opens(eu3)
	wantReason(t, r.us1.CheckRemoval(ctx, "eu3"), "last-holder")
}

func TestAControllerThatMovesAwayLosesTheKeys(t *testing.T) {
	r := newRegions(t)
	r.bind(r.us1, r.eu1, "eu")
	before := r.blue().Active
	r.eu2.SetRegion("us")
	r.locked(r.eu2)
	must(t, r.propose(&clusterv1.MoveMember{Name: "eu2", Id: "eu2", Address: "eu2:9642", Region: "us"}))
	must(t, r.eu1.SettleBindings(ctx))
	r.wantHolders("eu1")
	if r.blue().Active == before {
		t.Error("the key that eu2 knew is active")
	}
}

func TestKeysAreReplacedWhileTheHoldersDoTheirPart(t *testing.T) {
	r := newRegions(t)
	r.bind(r.us1, r.eu1, "eu")
	before := r.blue().Active
	public, share, err := keyring.NewRecovery()
	must(t, err)
	done := make(chan error)
	go func() {
		_, err := r.us1.RotateTenant(ctx, "blue", "test", "yearly")
		if err == nil {
			err = r.us1.ReplaceRecovery(ctx, public, "test", "a custodian left")
		}
		done <- err
	}()
	for working := true; working; {
		select {
		case err := <-done:
			must(t, err)
			working = false
		case <-time.After(10 * time.Millisecond):
			must(t, r.eu1.SettleBindings(ctx))
		}
	}
	if r.blue().Active == before {
		t.Error("the data key was not replaced")
	}
	must(t, r.us1.RotateKEKs(ctx, nil, "test", "yearly"))
	for _, k := range []*keyring.Keyring{r.us1, r.eu1, r.eu2} {
		must(t, k.RenewKEK(ctx))
	}
	recovery, err := keyring.OpenRecovery(share)
	must(t, err)
	offline := keyring.New(r.log.Store, r.log, recovery, keyring.RecoveryRecipient)
	r.opens(r.eu1, r.eu2, offline)
	offline.SetRegion("us") // a restore there
	r.locked(r.us1, offline)
}

func TestTheRecoveryShareMovesATenantWhoseRegionIsLost(t *testing.T) {
	r := newRegions(t)
	r.bind(r.us1, r.eu1, "eu")
	_, other, err := keyring.NewRecovery()
	must(t, err)
	wantReason(t, r.us1.BindWithShare(ctx, other, "blue", []string{"us"}, "test", ""), "wrong-recovery-share")
	wantReason(t, r.us1.BindWithShare(ctx, r.share, "blue", []string{"eu"}, "test", ""), "outside-regions")
	must(t, r.us1.BindWithShare(ctx, r.share, "blue", []string{"us"}, "test", "eu burnt down"))
	r.wantHolders("us1")
	r.opens(r.us1)
	r.locked(r.eu1)
}

func TestAControllerOutsideShredsABoundTenant(t *testing.T) {
	r := newRegions(t)
	r.bind(r.us1, r.eu1, "eu")
	must(t, r.us1.Shred(ctx, "blue", "test", "they left"))
	must(t, r.eu1.Unseal(ctx))
	must(t, r.eu1.SettleBindings(ctx))
	_, err := r.eu1.Signer(ctx, bluesKey)
	wantReason(t, err, "shredded")
}
