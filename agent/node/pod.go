package node

import (
	"context"
	"os"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/join"
	"github.com/cassandra-security-manager/csm/agent/procfs"
	"github.com/cassandra-security-manager/csm/agent/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// preparePod does nothing unless the agent joins by a service account token. It makes a new pod join again. In mode
// manage it also creates the store folders, because a pod's volume starts empty.
func preparePod(f *state.Folder, c config.Config, in config.Instance) error {
	j := c.JoinFor(in)
	if j.Method != join.Kubernetes {
		return nil
	}
	if c.AgentMode() == agentv1.Mode_MODE_MANAGE {
		for _, dir := range in.StoreRoots {
			if err := os.MkdirAll(dir, 0o750); err != nil {
				return fault.Wrap(err, fault.Invalid, "store-folder-missing", "the store folder %s cannot be created", dir).
					Do("put store_roots on a volume that the agent can write")
			}
		}
	}
	uid, err := join.PodUID(j.File)
	if err != nil {
		return err
	}
	return f.BindPod(uid)
}

func (sh *shared) inPod() bool { return sh.o.Config.JoinFor(sh.o.Instance).Method == join.Kubernetes }

// followsManifest reports whether the node's settings change only with a new pod.
func (ck *configKeeper) followsManifest() bool { return ck.inPod() && !ck.runner.Site.ManageYAML }

// whyNoManifestOptions says why options in the manifest cannot keep JMX closed, and turn on the hybrid group.
func whyNoManifestOptions(inst *cassandra.Instance) (noJMX, noHybrid string) {
	if inst.Launch.NoScript != "" {
		return inst.Launch.NoScript, inst.Launch.NoScript
	}
	if inst.Launch.NeedsJMXLine {
		return "the manifest opens JMX without a login; turn on its login, or remove LOCAL_JMX=no", ""
	}
	return "", ""
}

// tidyPod removes the stores of earlier passes once Cassandra runs without them. A pod takes no step of a migration, which would do that.
func (ck *configKeeper) tidyPod() {
	switch {
	case !ck.followsManifest():
	case ck.inst == nil:
	case ck.whyHeld() != nil:
	case !ck.presence.Normal(): // the pod may still go back to its earlier manifest
	case len(ck.guard.Lacking()) > 0: // a repaired file may name the earlier stores
	case nodeconfig.Same(ck.inst.Loaded, ck.inst.Settings()):
		ck.removeUnusedPeerStores()
	}
}

// whyUncuttable says why the agent can end no connection, or returns nil. A pod has no helper with further rights.
func (lc *linkCloser) whyUncuttable() error {
	if lc.uncuttable != nil || !lc.inPod() || !lc.drain.mustReset() {
		return lc.uncuttable
	}
	if procfs.Host.Process(os.Getpid()).Status().HasCapability(procfs.CapNetAdmin) {
		return nil
	}

	return fault.New(fault.Refused, "no-net-admin", "an agent in a pod has no right to close Cassandra's connections").
		Do("restart the pods one at a time")
}

// followManifest makes a pod's stores fit its cassandra.yaml. On a host, an operator does that with keytool.
func (n *Node) followManifest(ctx context.Context, inst *cassandra.Instance) {
	if !n.inPod() || n.mode() != agentv1.Mode_MODE_MANAGE {
		return
	}
	for _, s := range inst.Stores {
		if err := n.installer.Reencode(ctx, install.Site{Instance: inst, Store: s}); err != nil {
			n.log.Warn("failed to fit the store to cassandra.yaml; will retry", "store", s.Name, "error", err)
		}
	}
}
