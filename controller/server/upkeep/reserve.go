package upkeep

import (
	"context"
	"log/slog"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/reserve"
)

// ReleaseReserve makes room for a start on a full disk. If that fails the start is tried anyway, and reports its own error.
func ReleaseReserve(dataDir string, log *slog.Logger) {
	switch released, err := reserve.Release(dataDir); {
	case err != nil:
		log.Warn("failed to release the disk reserve", "error", err)
	case released > 0:
		log.Warn("the disk is full; released a part of the reserve file", "file", reserve.Path(dataDir), "bytes", released)
	}
}

// reserveLoop makes the reserve file, and refills it after a start has used it. It logs a lasting failure once.
func (u *Upkeep) reserveLoop(ctx context.Context) error {
	for failed, ok := false, true; ok; ok = wait(ctx, nil, 10*time.Second) {
		err := reserve.Refill(u.Config.DataDir)
		if err != nil && !failed {
			u.Logger.Warn("failed to reserve disk space; this controller may not start on a full disk", "error", err)
		}
		failed = err != nil
	}
	return nil
}
