//go:build components

package commands_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// peerCAs returns the peer CAs of the authority internal.
func (u user) peerCAs() []authority.Issuer {
	a, err := u.w.Authorities.Get(u.t.Context(), "tenants/default/authorities/internal")
	u.must(err)
	return slices.DeleteFunc(a.Issuers, func(i authority.Issuer) bool { return i.Kind != authority.Peer })
}

func (u user) wantPeerCAs(want int) {
	u.t.Helper()
	if got := len(u.peerCAs()); got != want {
		u.t.Errorf("got %d peer CAs, want %d", got, want)
	}
}

// restoreBehind makes the state a restored one. In the lost period, each node got a leaf of the CA signer and dropped all others.
func (r *peerRing) restoreBehind(signer []byte) {
	r.beginEra(restored.FromBackup)
	for _, n := range r.nodes {
		leaf := certificate.Fingerprint([]byte(n.Node))
		n.Store.Generation, n.Store.LeafSha256, n.Store.KeystoreSha256, n.signer = n.Store.Generation+1000, leaf[:], leaf[:], signer
		r.trust(n, signer)
		n.Reconnect()
	}
}

func TestAPeerCAIsReplacedAloneAndARollbackKeepsIt(t *testing.T) {
	t.Parallel()
	r := newPeerRing(newUser(t), 3)
	first := r.wantOneCA()
	r.prints(2, "rotation plan -c prod --internode --to internal", "either")
	hash := r.find(`--plan (\w+)`, r.prints(0, "rotation plan -c prod --internode", "internode ports of prod"))
	r.prints(0, "rotation start -c prod --internode --reason test --dry-run --plan "+hash)
	r.wantPeerCAs(1)

	r.startRotation("")
	r.runUntil("reissued")
	r.confirms("rotation rollback -c prod --reason test")
	r.runUntil("rolled-back")
	if got := r.wantOneCA(); !bytes.Equal(got, first) {
		t.Errorf("after the rollback: got the CA %.4x, want %.4x", got, first)
	}

	r.startRotation("")
	r.finishRotation()
	if bytes.Equal(r.wantOneCA(), first) {
		t.Error("got the first peer CA, want another")
	}
	active := slices.DeleteFunc(r.peerCAs(), func(i authority.Issuer) bool { return i.State != authority.Active })
	if len(active) != 1 {
		t.Errorf("got %d active peer CAs, want 1", len(active))
	}
}

func TestAClusterWithoutAPeerCAHasNoneToReplace(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Join(u.w.Cluster("prod"), "n1").Install()
	u.prints(3, "rotation plan -c prod --internode", "csm cluster secure prod")
}

func TestALeakedPeerCAIsRevokedAndReplacedInAnEmergency(t *testing.T) {
	t.Parallel()
	r := newPeerRing(newUser(t), 3)
	r.revokeCA("internal", resource.Last(r.peerCAs()[0].Name), "key-compromise")
	r.wantText(r.run("status", "-o", "wide").out, "internode ports of prod cannot be renewed", "is revoked")

	r.startRotation(" --emergency")
	r.prints(3, "rotation rollback -c prod --reason test --yes", "cannot sign again")
	r.runUntil("done")
	r.wantOneCA()
	if out := r.run("status", "-o", "wide").out; hasText(out, "cannot be renewed") || hasText(out, "is revoked") {
		t.Errorf("got a problem after the rotation: %s", out)
	}
}

func TestAPeerCAThatTheBackupLacksIsReportedAndReplaced(t *testing.T) {
	t.Parallel()
	lost := certificate.Fingerprint([]byte("a peer CA of the lost period"))
	r := newPeerRing(newUser(t), 3)
	r.restoreBehind(lost[:])
	r.prints(0, "backup review", fmt.Sprintf("trust a peer CA that the backup lacks (%.8x): n1, n2, n3", lost), "csm rotation plan --internode")
	r.confirms("backup resume")
	r.w.RunLoop("create peer CAs")
	r.wantPeerCAs(1)
	r.wantText(r.run("status", "-o", "wide").out, "internode ports of prod cannot be renewed")
	r.prints(0, "ca create next --region eu")
	r.prints(3, "rotation plan -c prod --to next", "--internode")

	firstClaim := func() error {
		claim := &agentv1.ClaimMoveRequest{Store: "peers", Kind: agentv1.MoveKind_MOVE_KIND_FIRST}
		_, err := peers.AnchorsForClaim(t.Context(), r.w.Log.Store, r.cluster, claim, r.w.Log.Clock.Now())
		return err
	}
	refusesNewcomer := func(when string) {
		if err := firstClaim(); !fault.HasReason(err, "peer-ca-lost") {
			t.Errorf("a new node %s: got %v, want peer-ca-lost", when, err)
		}
	}
	refusesNewcomer("before the rotation")
	r.startRotation("")
	r.runUntil("reissue")
	refusesNewcomer("while nodes use the lost CA")

	r.finishRotation()
	r.wantOneCA()
	r.must(firstClaim())
	if out := r.run("status", "-o", "wide").out; hasText(out, "cannot be renewed") {
		t.Errorf("got a problem after the rotation: %s", out)
	}
}

func TestNoFirstPeerCAIsCreatedForARingThatTrustsOne(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	a := u.w.Join(u.w.Cluster("prod"), "n1")
	root, err := u.w.Authorities.Issuer(t.Context(), "tenants/default/authorities/internal/issuers/root")
	u.must(err)
	lost := certificate.Fingerprint([]byte("lost"))

	for store, facts := range map[string]*agentv1.StoreFacts{
		"only peer CAs":   {Store: "peers", Anchors: [][]byte{lost[:]}, PeerRoots: [][]byte{peers.Sum(root)}},
		"during securing": {Store: "peers-serve", Anchors: [][]byte{lost[:], peers.Sum(root)}},
	} {
		a.Store = facts
		a.Report()
		u.w.RunLoop("create peer CAs")
		if got := len(u.peerCAs()); got > 0 {
			t.Fatalf("%s: got %d peer CAs, want none", store, got)
		}
	}
}

// The new key causes a backup, so the newest one is often from the first phase.
func TestARestoredRotationOfAPeerCAFollowsTheRing(t *testing.T) {
	t.Parallel()
	r := newPeerRing(newUser(t), 3)
	r.startRotation("")
	successor := r.peerCAs()[slices.IndexFunc(r.peerCAs(), func(i authority.Issuer) bool { return i.Standby })]
	r.restoreBehind(peers.Sum(&successor))

	r.confirms("backup resume")
	r.runUntil("done")
	if got, want := r.wantOneCA(), peers.Sum(&successor); !bytes.Equal(got, want) {
		t.Errorf("got the CA %.4x, want %.4x", got, want)
	}
}

func TestANodeThatMissedThePeerCACatchesUp(t *testing.T) {
	t.Parallel()
	r := newPeerRing(newUser(t), 3)
	r.nodes[2].isDown = true
	r.gossip()
	r.startRotation("")
	r.confirms("rotation set-aside n3 -c prod --reason test")
	r.finishRotation()
	r.prints(3, "rotation plan -c prod --internode", "has not caught up")

	r.nodes[2].isDown = false // its agent starts before Cassandra
	for range 6 {
		r.work()
	}
	r.gossip()
	r.wantOneCA()
}
