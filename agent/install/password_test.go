package install_test

import (
	"context"
	"crypto/x509"
	"errors"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

var oldPassword, newPassword = []byte("changeit"), []byte("another-one")

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) changeYAML() {
	w.store.KeystorePassword, w.store.TruststorePassword = newPassword, newPassword
}

func (w *world) changeKeystore() {
	data, err := os.ReadFile(w.store.KeystorePath)
	w.check(err)
	ks, err := keystore.DecodeKeyStore(w.store.Format, data, oldPassword)
	w.check(err)
	data, err = keystore.EncodeKeyStore(w.store.Format, ks.Key, ks.Chain, newPassword)
	w.check(errors.Join(err, os.WriteFile(w.store.KeystorePath, data, 0o600)))
}

func (w *world) changeTruststore() {
	data, err := keystore.EncodeTrustStore(w.store.Format, []*x509.Certificate{w.ca.Root}, newPassword)
	w.check(errors.Join(err, os.WriteFile(w.store.TruststorePath, data, 0o600)))
}

// restoreLeavesFiles runs a restore that must not write, and returns its error.
func (w *world) restoreLeavesFiles() error {
	w.t.Helper()
	ks, ts := w.keystoreSum(), w.sum(w.store.TruststorePath)
	_, err := w.installer().Restore(context.Background(), w.site())
	if ks != w.keystoreSum() || ts != w.sum(w.store.TruststorePath) {
		w.t.Fatalf("the agent overwrote a file: %v", err)
	}
	return err
}

func (w *world) wantPasswordFault(reason string) {
	w.t.Helper()
	if err := w.installer().PasswordFault(w.site()); reason == "" && err != nil || reason != "" && !fault.HasReason(err, reason) {
		w.t.Fatalf("password fault = %v, want %q", err, reason)
	}
}

func TestAPasswordChangeIsAcceptedInAnyOrder(t *testing.T) {
	steps := map[rune]func(*world){'y': (*world).changeYAML, 'k': (*world).changeKeystore, 't': (*world).changeTruststore}
	for n, order := range []string{"ykt", "ytk", "kty", "tky", "kyt", "tyk"} {
		t.Run(order, func(t *testing.T) {
			t.Parallel()
			w := running(t, []keystore.Format{keystore.PKCS12, keystore.JKS}[n%2])
			leaf := w.leafOnDisk()
			for done, step := range order {
				steps[step](w)
				if err := w.restoreLeavesFiles(); done == 2 {
					w.check(err)
				} else {
					w.wantPasswordFault("store-password")
				}
			}
			w.wantPasswordFault("")
			if f := w.installer().Facts(w.site()); f.State != agentv1.InstallState_INSTALL_STATE_PROVEN ||
				f.Generation != 1 || f.Detail != "" {
				t.Fatalf("the store is no longer CSM's: %v", f)
			}
			if copies, _ := filepath.Glob(filepath.Join(w.state, "*", "generations", "*")); len(copies) != 1 {
				t.Errorf("copies with the old password are left: %v", copies)
			}
			w.check(os.Remove(w.store.KeystorePath))
			if _, err := w.installer().Restore(context.Background(), w.site()); err != nil || w.leafOnDisk() != leaf {
				t.Fatalf("restore with the new password: %v", err)
			}
			if o, err := w.installer().Run(context.Background(), w.plan(2)); err != nil || o.Result != proven {
				t.Fatalf("renewal: %v %v", o.Result, err)
			}
		})
	}
}

func TestACopyThatCassandraCouldNotOpenIsNeverRestored(t *testing.T) {
	for name, change := range map[string]func(*world){
		"new password, another certificate": func(w *world) {
			w.changeYAML()
			cassandratest.Write(w.t, w.store, w.ca.Leaf(), w.ca.Root)
		},
		"new password, no files": func(w *world) {
			w.changeYAML()
			w.check(errors.Join(os.Remove(w.store.KeystorePath), os.Remove(w.store.TruststorePath)))
		},
		"new format and paths": func(w *world) {
			w.store.Format, w.store.KeystorePassword, w.store.TruststorePassword = keystore.PEM, nil, nil
			w.store.KeystorePath, w.store.TruststorePath = w.store.KeystorePath+".pem", w.store.TruststorePath+".pem"
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := running(t, keystore.PKCS12)
			w.node.Stop()
			change(w)
			if err := w.restoreLeavesFiles(); !fault.HasReason(err, "store-password") {
				t.Fatal(err)
			}
			// The remedy, while HOLD stands.
			w.putHold()
			w.check(w.installer().Release(context.Background(), w.site()))
			w.check(os.Remove(w.hold))
			w.wantPasswordFault("")
			_, err := w.installer().Run(context.Background(), w.plan(2))
			w.check(err)
			w.leafOnDisk()
		})
	}
}

func TestAFileWithAnotherPasswordIsRestoredOnceItIsDeleted(t *testing.T) {
	w := running(t, keystore.PKCS12)
	leaf := w.leafOnDisk()
	w.changeKeystore()
	w.wantPasswordFault("store-password")
	w.check(os.Remove(w.store.KeystorePath))
	if _, err := w.installer().Restore(context.Background(), w.site()); err != nil || w.leafOnDisk() != leaf {
		t.Fatal(err)
	}
}

func TestRenewalsWaitForTheRestartAfterAPasswordChange(t *testing.T) {
	w := running(t, keystore.PKCS12)
	w.node.Instance().Process = cassandra.Process{PID: 7, Started: time.Now().Add(-time.Hour)}
	w.changeYAML()
	w.changeKeystore()
	w.changeTruststore()
	w.check(w.restoreLeavesFiles())
	w.wantPasswordFault("restart-needed")
	w.node.Instance().Process.Started = time.Now()
	w.wantPasswordFault("")
}

func TestTheAgentsOwnAnchorFileNeedsNoNewPassword(t *testing.T) {
	w := running(t, keystore.PKCS12)
	w.store.TrustUnused = true
	w.changeYAML()
	w.changeKeystore()
	w.check(w.restoreLeavesFiles())
	w.wantPasswordFault("")
	if f := install.Unreadable(w.store); f != nil {
		t.Fatal(f)
	}
}

func TestAnInterruptedInstallDoesNotUndoAPasswordChange(t *testing.T) {
	w := running(t, keystore.PKCS12)
	killed := false
	w.installer(func(o *install.Options) {
		o.Before = func(op install.Op) error {
			if killed = killed || op.Step == install.StepReload; killed {
				return errors.New("killed")
			}
			return nil
		}
	}).Run(context.Background(), w.plan(2))
	w.changeYAML()
	w.changeKeystore()
	changed := w.keystoreSum()
	if _, err := w.installer().Recover(context.Background(), w.site()); !fault.HasReason(err, "store-password") {
		t.Fatal(err)
	}
	w.changeTruststore()
	if _, err := w.installer().Recover(context.Background(), w.site()); !fault.HasReason(err, "store-changed") ||
		w.keystoreSum() != changed {
		t.Fatal(err)
	}
	w.leafOnDisk()
	w.clean()
}

func TestANewIdentityIsInstalledOnlyIfEveryMemberAcceptsIt(t *testing.T) {
	w := running(t, keystore.PEM)
	w.node.Instance().InternodeAuthenticator = "MutualTlsInternodeAuthenticator"
	const peer = "127.0.0.2"
	peerSays, asked := agentv1.Verdict_VERDICT_UNKNOWN, 0
	i := w.installer(func(o *install.Options) {
		o.Probe = func(ctx context.Context, q probe.Request) probe.Result {
			if q.Address != peer {
				return probe.Probe(ctx, q)
			}
			asked++
			if cassandra.PeerIdentity(q.Certificate.Leaf) == "" {
				t.Error("the peer was offered the old certificate")
			}
			return probe.Result{Verdict: peerSays}
		}
	})
	renew := func(members ...netip.Addr) error {
		p := w.plan(2)
		l := w.ca.Leaf(func(c *x509.Certificate) { c.URIs = []*url.URL{{Scheme: "spiffe", Host: "a.csm", Path: "/node/t/c/n"}} })
		p.Key, p.Chain, p.IsRingListed = l.Key, l.Chain, len(members) > 0
		for _, m := range members {
			p.Peers = append(p.Peers, cassandra.Peer{Dial: netip.AddrPortFrom(m, 7000)})
		}
		_, err := i.Run(context.Background(), p)
		return err
	}
	before := w.keystoreSum()
	if err := renew(); !fault.HasReason(err, "ring-unknown") {
		t.Fatal(err)
	}
	if err := renew(netip.MustParseAddr(peer)); !fault.HasReason(err, "identity-not-trusted") || w.keystoreSum() != before {
		t.Fatal(err)
	}
	peerSays = agentv1.Verdict_VERDICT_ACCEPTED
	w.check(renew(netip.MustParseAddr(peer)))
	asked = 0
	if err := renew(netip.MustParseAddr(peer)); err != nil || asked > 0 {
		t.Fatalf("a renewal with the same identity asked %d peers: %v", asked, err)
	}
}
