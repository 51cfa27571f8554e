package node

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/agent/medusa"
	"github.com/cassandra-security-manager/csm/agent/restart"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// medusaEditor is a helper that keeps the last lines that it was asked for.
type medusaEditor struct {
	restart.Host
	lines medusa.Lines
}

func (e *medusaEditor) EditMedusa(_ context.Context, want medusa.Lines) error {
	e.lines = want
	return nil
}

func (h *host) keeper() (*medusaKeeper, *medusaEditor) {
	editor := &medusaEditor{}
	h.o.Restarter = editor
	return &medusaKeeper{shared: h.shared, folder: medusa.FolderIn(h.stores)}, editor
}

func (h *host) giveMedusaFiles(k *medusaKeeper) {
	leaf := cassandratest.NewCA(h.t, "csm").Leaf()
	key, err := certificate.EncodeKeyPEM(leaf.Key)
	h.must(err)
	h.must(k.folder.Install(medusa.Files{Chain: certificate.EncodeDER(leaf.Chain[0].Raw), Key: key}))
}

func TestAStoppedAgentLeavesMedusaAlone(t *testing.T) {
	checkStops(t, []string{"held", "frozen", "copied", "released"}, func(h *host, stop func()) bool {
		stop()
		h.up, h.lastInst = true, h.inst
		k, _ := h.keeper()
		return k.changeableInstance() != nil
	})
}

func TestMedusasFileIsEditedOnlyWithConsent(t *testing.T) {
	h := newHost(t)
	h.keeper()
	for _, mayEdit := range []bool{true, false} {
		h.o.Instance.ManageYAML = mayEdit
		if why := h.whyNoMedusaEdit(medusa.Config{}); (why == "") != mayEdit {
			t.Errorf("may edit: %t; got the obstacle %q", mayEdit, why)
		}
	}
}

func TestMedusaGetsTLSWithItsFilesAndLostOnesAreAskedForAtOnce(t *testing.T) {
	h := newHost(t)
	k, editor := h.keeper()
	var v medusa.View
	v.Running.Client.Enabled, v.Next.Client.Enabled = true, true

	if k.edit(t.Context(), v, false); editor.lines.TLS {
		t.Error("without files: got the lines for TLS")
	}
	h.giveMedusaFiles(k)
	if k.edit(t.Context(), v, false); !editor.lines.TLS {
		t.Error("with files: got no lines for TLS")
	}

	v.Config.Lines.TLS, k.askAt = true, time.Now().Add(time.Hour)
	if k.shouldAsk(v) {
		t.Error("with files: got a request before the next poll")
	}
	h.must(k.folder.Remove())
	if !k.shouldAsk(v) {
		t.Error("with lost files: got no request")
	}
}

func TestAReleasedNodeListsOnlyTheHookThatRunsTheAgent(t *testing.T) {
	h := newHost(t)
	h.released, h.o.Watched, h.o.Instance.Hooks.Restart = "released", filepath.Join(t.TempDir(), "agent.yaml"), "restart"
	hook := h.o.Instance.RestartSite(h.o.Watched).Hook
	h.must(os.Mkdir(filepath.Dir(hook), 0o700))

	for script, want := range map[string]bool{"systemctl restart cassandra\n": false, "'/usr/bin/csm-agent' helper relaunch x\n": true} {
		h.write(hook, "#!/bin/sh\n"+script)
		if got := slices.ContainsFunc(h.config.keptFiles(), func(f *agentv1.KeptFile) bool { return f.Path == hook }); got != want {
			t.Errorf("%q: got %t, want %t", script, got, want)
		}
	}
}
