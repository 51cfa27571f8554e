package consensus

import (
	"context"
	"log/slog"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/startup"
)

// Prepare runs the checks of package startup on a data folder. Call it before state.Open, and stop if it fails. It uses
// only DataDir, ClusterID, NodeID and Logger from cfg. It also verifies the state file, so the caller may set
// state.Options.Checked.
func Prepare(ctx context.Context, cfg Config) (startup.Report, error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return startup.Prepare(ctx, cfg.DataDir, cfg.ClusterID, cfg.NodeID, cfg.Logger)
}
