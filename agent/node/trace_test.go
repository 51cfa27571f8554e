package node

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/install"
)

func TestOnlyATracedMoveLogsItsTraceAndReportsItsSteps(t *testing.T) {
	began := time.Now()
	o := &install.Outcome{Took: 5 * time.Second,
		Steps: []install.StepStart{{Step: install.StepLock, Began: began},
			{Step: install.StepReload, Began: began.Add(time.Second)}}}
	var out strings.Builder
	log := slog.New(slog.NewTextHandler(&out, nil))

	var untraced moveTrace
	if log.Info("done", untraced.attr()); !strings.HasSuffix(out.String(), "msg=done\n") || untraced.steps(o) != nil {
		t.Errorf("an untraced move logged %q and reported %v", &out, untraced.steps(o))
	}
	traced := moveTrace("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")
	if log.Info("done", traced.attr()); !strings.HasSuffix(out.String(), " trace_id=4bf92f3577b34da6a3ce929d0e0e4736\n") {
		t.Errorf("a traced move logged %q", &out)
	}
	steps := traced.steps(o)
	if len(steps) != 2 || !steps[0].End.AsTime().Equal(steps[1].Start.AsTime()) ||
		!steps[1].End.AsTime().Equal(began.Add(o.Took)) {
		t.Errorf("the steps are %v", steps)
	}
}
