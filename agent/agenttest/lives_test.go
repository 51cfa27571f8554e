package agenttest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestMetricsLieInTheStateFolder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	h := newHost(w, "n1", keystore.PEM)
	h.start()
	h.await("installed", func(s registry.Store) bool { return s.State == "installed-unproven" })
	path := filepath.Join(h.conf.StateDir, "metrics", "cassandra.prom")
	w.await("the file tells of the store and of the link", func() bool {
		data, err := os.ReadFile(path)
		return err == nil && strings.Contains(string(data),
			`csm_agent_store_not_after_timestamp_seconds{instance="cassandra",store="node"} 1`) &&
			!strings.Contains(string(data), `csm_agent_last_sync_timestamp_seconds{instance="cassandra"} 0`)
	})
	if fi, err := os.Stat(path); err != nil || fi.Mode().Perm() != 0o644 {
		t.Errorf("%v %v", fi, err)
	}
}

func TestAnAgentThatWasAwayRenewsItsExpiredIdentityOrSaysWhatToType(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	h := newHost(w, "n1", keystore.PEM)
	h.conf.Mode = "observe"
	h.start()
	w.await("joined", func() bool { return h.view().Agent.Connected })
	away := func(d time.Duration) {
		must(t, h.end())
		w.stop()
		w.leap(d)
		w.await("the controller's clock too", func() bool { return w.now().Sub(w.log.Clock.Now()) < time.Second })
		w.listen(w.address)
		h.start()
	}
	away(60 * 24 * time.Hour) // an identity lives 30 days
	w.await("back with a renewed identity", func() bool {
		s := h.status()
		return s.Link.Connected && s.IdentityNotAfter.After(w.now()) && s.Incarnation == 1
	})
	away(365 * 24 * time.Hour) // longer than the grace of 180
	w.await("it says what to type", func() bool {
		s := h.status()
		level, notes := nodestatus.Health(s, true, w.now())
		return !s.Link.Connected && s.Link.Error != "" && level == nodestatus.Red &&
			slices.ContainsFunc(notes, func(n nodestatus.Note) bool {
				return strings.Contains(n.Message, "identity expired") &&
					strings.Contains(n.Remedy, "csm cluster join-command prod/n1 --rejoin")
			})
	})
	// Follow the remedy.
	secret, _, err := w.joining.CreateToken(t.Context(), cluster, joining.TokenSpec{Node: "n1", Rejoin: true}, ann)
	must(t, err)
	must(t, h.end())
	must(t, os.WriteFile(h.token, []byte(secret+"\n"), 0o600))
	must(t, os.Remove(filepath.Join(h.conf.Folder(h.conf.Cassandra[0]), "identity.json")))
	h.start()
	w.await("joined again", func() bool { s := h.status(); return s.Link.Connected && s.Incarnation == 2 })
}

// A host that lost its state folder has no record of what it installed, but the controllers do.
func TestANodeWhoseStateFolderIsLostRejoinsAndIsRenewed(t *testing.T) {
	t.Parallel()
	w, a, b := ring(t)
	must(t, a.end())
	must(t, os.RemoveAll(a.conf.StateDir))
	before := a.leaf()
	secret, _, err := w.joining.CreateToken(t.Context(), cluster, joining.TokenSpec{Node: "n1", Rejoin: true}, ann)
	must(t, err)
	must(t, os.WriteFile(a.token, []byte(secret+"\n"), 0o600))
	a.start()
	a.await("its files are CSM's again", func(s registry.Store) bool {
		return s.State == "proven" && s.Proven == s.Leaf && s.Installed == s.Generation &&
			s.Leaf != certificate.Hex(certificate.Fingerprint(before.Raw))
	})
	if v := a.view(); v.Incarnation != 2 || v.State != fleetdb.Active {
		t.Errorf("incarnation %d, %s", v.Incarnation, v.State)
	}
	for _, h := range []*host{a, b} {
		if n := len(trusts(t, h)); n != 1 {
			t.Errorf("%s trusts %d anchors", h.name, n)
		}
	}
	if moves, _, err := w.fleet.ListMoves(t.Context(), cluster+"/nodes/n1", registry.Page{}); err != nil ||
		moves[0].Kind != "renew" || moves[0].Outcome != "proven" {
		t.Errorf("%+v %v", moves, err)
	}
	must(t, os.Truncate(a.cass.Store.KeystorePath, 10)) // and the agent restores it again
	a.did("restore done")
}
