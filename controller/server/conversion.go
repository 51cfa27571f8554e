package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/startup"
	"github.com/cassandra-security-manager/csm/controller/platform/conversion"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/owner"
)

// CheckConversion is the part of `config check` that tries the conversion of an older state, on a copy. It reports a
// problem, so that a package does not restart one controller while the others still run the old program.
func CheckConversion(ctx context.Context, cfg *settings.Config, problems *config.Problems) {
	dir := startup.StateDir(cfg.DataDir)
	if err := cmp.Or(findUnreadable(dir), findUnreadable(startup.LogDir(cfg.DataDir))); err != nil {
		problems.Add("data_dir", "holds a file that cannot be read: "+err.Error(), "run this as the controller's user, or correct the owner and the mode")
		return
	}

	isNeeded, err := conversion.IsNeeded(ctx, dir, Modules())
	if err != nil { // a start replaces a state that is lost or damaged
		checkRebuild(cfg.DataDir, problems)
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
		"upgrade csm and the agents, make a backup, install this release on each controller, stop all, and start all. Cassandra keeps serving")
}

// findUnreadable returns the first refusal of access below dir. Files may come and go, because the controller may run.
func findUnreadable(dir string) error {
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err == nil {
			var file *os.File
			if file, err = os.Open(path); err == nil {
				return file.Close()
			}
		}
		if errors.Is(err, fs.ErrPermission) {
			return err
		}
		return nil
	})
}

// checkRebuild reports a lost or damaged state that only an earlier release can rebuild from this folder.
func checkRebuild(dataDir string, problems *config.Problems) {
	if _, err := os.Stat(startup.LogDir(dataDir)); err != nil { // the controller has never run
		return
	}
	if canRebuild, _ := startup.HasFloorSnapshot(dataDir); canRebuild { // an unreadable snapshot is as good as none
		return
	}
	problems.Add("data_dir", "holds a log, but no sound state, and no snapshot from which this release could rebuild it",
		"start the release that wrote the log once; or start this one, and it takes the state of a leader that runs it too")
}
