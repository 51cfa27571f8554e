package server

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/startup"
	"github.com/cassandra-security-manager/csm/controller/platform/conversion"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/owner"
)

// CheckConversion is the part of `config check` that tries the conversion of an older state, on a copy. It reports a
// problem, so that a package does not restart one controller while the others still run the old program.
func CheckConversion(ctx context.Context, cfg *settings.Config, problems *config.Problems) {
	dir := startup.StateDir(cfg.DataDir)
	isNeeded, err := conversion.IsNeeded(ctx, dir, Modules())
	if fault.HasReason(err, "no-state") {
		checkRebuild(cfg.DataDir, problems)
	} else if err != nil {
		problems.Add("data_dir", "holds a state of an unknown release: "+fault.From(err).Message,
			"check the owner, the mode and the free space of "+dir+", and run this as the controller's user")
	}
	if !isNeeded {
		return
	}
	if err := owner.Check(dir); err != nil { // the controller could not delete a copy that an interrupted trial leaves
		problems.Add("data_dir", "holds the state of an earlier release", "to try its conversion, run this as the controller's user")
		return
	}

	var ends []string
	err = conversion.Rehearse(ctx, dir, Modules(), func(converted *state.Store) (err error) {
		ends, err = holder.DescribePendingEnds(ctx, converted, time.Now())
		return err
	})
	if ctx.Err() != nil {
		problems.Add("data_dir", "holds the state of an earlier release, and the trial of its conversion was stopped",
			"run this again, and wait; a million certificates take several minutes")
		return
	}
	if err != nil {
		problems.Add("data_dir", fmt.Sprintf("holds the state of an earlier release, and a trial of its conversion failed: %s", fault.From(err).Message),
			"correct that; otherwise upgrade to 1.2.0 and finalize first")
		return
	}

	if len(ends) == 0 {
		ends = []string{"revokes nothing"}
	}
	problems.Add("data_dir", "holds the state of an earlier release. Its conversion cannot be undone, and\n  "+strings.Join(ends, "\n  "),
		"make a backup, stop all controllers, install this release on each, start all, and then upgrade the agents. Cassandra keeps serving")
}

// checkRebuild reports a lost state that only an earlier release can rebuild from this folder.
func checkRebuild(dataDir string, problems *config.Problems) {
	if _, err := os.Stat(startup.LogDir(dataDir)); err != nil { // the controller has never run
		return
	}
	if canRebuild, _ := startup.HasFloorSnapshot(dataDir); canRebuild { // an unreadable snapshot is as good as none
		return
	}
	problems.Add("data_dir", "holds a log, but no state and no snapshot from which this release could rebuild it",
		"start the release that wrote the log once; or start this one, and it takes the state of a leader that runs it too")
}
