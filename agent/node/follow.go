package node

import (
	"context"

	"github.com/cassandra-security-manager/csm/agent/restart"
)

// followFolder brings the notes and the stores into a folder that has replaced Cassandra's. It runs before the guard judges the file.
func (n *Node) followFolder(ctx context.Context) {
	switch {
	case n.inst == nil:
		return
	case n.folder.Copied(): // the saved keys belong to another node
		return
	case n.whyHeld() != nil:
		return
	}

	if n.config.runner.FetchNotes(ctx) {
		n.inspect(ctx, true)
	}
	if n.inst == nil {
		return
	}

	made, err := n.installer.RemakeFolders(n.inst, n.o.Instance.StoreFolders())
	if err != nil {
		n.log.Debug("failed to restore the stores", "error", err) // the finding store-folder-missing has the remedy
	}
	if !made {
		return
	}

	n.log.Warn("the store folder was gone; restoring it")
	n.inspect(ctx, true)
	for _, s := range n.storesNow() {
		if err := n.installer.Refill(ctx, n.site(s)); err != nil {
			n.log.Error("failed to restore the store; will retry", "store", s.Name, "error", err)
		}
	}
	n.inspect(ctx, true)
}

// whyRestartLeavesRing says why the hook must not repeat the command line of a node that has joined since its start, or returns "".
// The caller must not hold mu.
func (ck *configKeeper) whyRestartLeavesRing() string {
	switch {
	case ck.inst == nil:
		return ""
	case ck.inst.Launch.OutsideRing == "":
		return ""
	case restart.HookProgram(ck.runner.Site.Hook) == "": // the operator's own restart has its own command line
		return ""
	}

	ck.mu.Lock()
	defer ck.mu.Unlock()
	if ck.inst.HostID(ck.ring.view) == "" {
		return ""
	}
	return "Cassandra has joined the ring since it started with " + ck.inst.Launch.OutsideRing +
		", which a restart would repeat; restart it yourself without that option"
}
