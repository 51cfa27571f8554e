package node

import (
	"bytes"
	"context"
	"log/slog"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// forgetKept removes the saved keystore of another CA once the controllers name exactly its leaf as no longer needed.
func (n *Node) forgetKept(ctx context.Context, s *cassandra.Store) {
	t := n.targetOf(s.Name)
	if !t.GetKeptDone() {
		return
	}
	k, ok := n.installer.Kept(n.site(s))
	if !ok || !bytes.Equal(k.Leaf[:], t.KeptSha256) {
		return
	}
	if err := n.installer.Forget(ctx, n.site(s), k.Leaf); err != nil {
		level := slog.LevelWarn
		if fault.Is(err, fault.Refused) {
			level = slog.LevelDebug // held or frozen
		}
		n.log.Log(ctx, level, "failed to remove the saved previous keystore; will retry", "store", s.Name, "path", k.Path, "reason", fault.From(err).Reason, "error", err)
		return
	}
	n.log.Info("removed the stored copy of the previous certificate: the rotation has finished, or the certificate is in use again", "store", s.Name, "path", k.Path)
}
