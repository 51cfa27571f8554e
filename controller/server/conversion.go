package server

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/startup"
	"github.com/cassandra-security-manager/csm/controller/platform/conversion"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// CheckConversion is the part of `config check` that tries the conversion of an older state, on a copy. It reports a
// problem, so that a package does not restart one controller while the others still run the old program.
func CheckConversion(ctx context.Context, cfg *settings.Config, problems *config.Problems) {
	dir := startup.StateDir(cfg.DataDir)
	if isNeeded, _ := conversion.IsNeeded(ctx, dir, Modules()); !isNeeded { // the start judges a missing or broken state
		return
	}

	var ends []string
	err := conversion.Rehearse(ctx, dir, Modules(), func(converted *state.Store) (err error) {
		ends, err = holder.DescribePendingEnds(ctx, converted, time.Now())
		return err
	})
	if err != nil {
		problems.Add("data_dir", fmt.Sprintf("holds the state of an earlier release, and a trial of its conversion failed: %s", fault.From(err).Message),
			"make room for three copies of the state; otherwise upgrade to 1.2.0 and finalize first")
		return
	}

	if len(ends) == 0 {
		ends = []string{"revokes nothing"}
	}
	problems.Add("data_dir", "holds the state of an earlier release. Its conversion cannot be undone, and\n  "+strings.Join(ends, "\n  "),
		"make a backup, stop all controllers, install this release on each, start all, and then upgrade the agents. Cassandra keeps serving")
}
