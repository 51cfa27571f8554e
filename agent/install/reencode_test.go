package install_test

import (
	"errors"
	"os"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// stoppedPod returns a world whose agent has seen the present passwords.
func stoppedPod(t *testing.T) *world {
	w := running(t, keystore.JKS)
	w.check(w.installer().Reencode(t.Context(), w.site()))
	w.node.Stop()
	return w
}

func (w *world) reencodes(leaf [32]byte) {
	w.t.Helper()
	w.check(w.installer().Reencode(w.t.Context(), w.site()))
	w.wantPasswordFault("")
	if f := w.installer().Facts(w.site()); f.Generation != 1 || f.Detail != "" || len(f.Anchors) == 0 || w.leafOnDisk() != leaf {
		w.t.Fatalf("the store has changed: %v", f)
	}
}

func TestAPodsStoreFollowsItsManifest(t *testing.T) {
	w := stoppedPod(t)
	leaf := w.leafOnDisk()
	for _, change := range []func(){
		w.changeYAML,
		func() { w.store.KeystorePassword = oldPassword },
		func() { w.store.KeystorePath += ".moved" },
		func() { w.check(os.Truncate(w.store.TruststorePath, 10)) },
		func() { w.store.Format, w.store.KeystorePassword, w.store.TruststorePassword = keystore.PEM, nil, nil },
	} {
		change()
		w.reencodes(leaf)
	}
}

func TestAnInterruptedReencodingIsCompleted(t *testing.T) {
	w := stoppedPod(t)
	leaf := w.leafOnDisk()
	for allowed, interrupted := 0, true; interrupted; allowed++ {
		left := allowed
		crash := func(install.Op) error {
			if left--; left < 0 {
				return errors.New("killed")
			}
			return nil
		}
		w.changeYAML()
		interrupted = w.installer(func(o *install.Options) { o.Before = crash }).Reencode(t.Context(), w.site()) != nil
		w.reencodes(leaf)
		w.store.KeystorePassword, w.store.TruststorePassword = oldPassword, oldPassword
		w.reencodes(leaf)
	}
}

func TestNoStoreIsReencodedUnderARunningCassandraOrAHold(t *testing.T) {
	for _, prevent := range []func(*world){(*world).putHold, func(w *world) { w.node.Restart(t) }} {
		w := stoppedPod(t)
		prevent(w)
		before := w.keystoreSum()
		w.store = new(*w.store) // the running node keeps its password
		w.changeYAML()
		if w.check(w.installer().Reencode(t.Context(), w.site())); w.keystoreSum() != before {
			t.Error("the agent wrote the keystore")
		}
	}
}
