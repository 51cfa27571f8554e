package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// startWaits limits how long this check delays Cassandra's start. Each name that no resolver answers takes three
// seconds.
const startWaits = 20 * time.Second

// beforeStart runs before Cassandra starts, so it fails open: only a blocking finding stops the start. It prints an
// unreadable configuration, a slow resolver or a bug in the check, and lets Cassandra start.
func beforeStart(cmd *cobra.Command, args []string) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), startWaits)
	defer cancel()
	type result struct {
		all []ensured
		err error
	}
	done := make(chan result, 1)
	go func() {
		var r result
		defer func() {
			if p := recover(); p != nil {
				r.err = fault.New(fault.Internal, "check-failed", "internal error in this check: %v", p)
			}
			done <- r
		}()
		r.all, r.err = ensure(cmd, args, true)
	}()
	var r result
	select {
	case r = <-done:
	case <-ctx.Done():
		r.err = fault.New(fault.Unavailable, "check-late", "the check took more than %s", startWaits).Do("run `csm-agent ensure`")
	}
	g := term.Of(cmd)
	if r.err != nil {
		f := fault.From(r.err)
		r.all = append(r.all, ensured{Code: f.Reason, Message: "the stores were not checked: " + f.Message, Remedy: f.Remedy})
	}
	if err := printEnsured(g, r.all); err != nil {
		fmt.Fprintln(g.Err, "csm-agent: the findings could not be printed:", err)
	}
	if slices.ContainsFunc(r.all, func(e ensured) bool { return e.Blocks }) {
		return fault.New(fault.Refused, "not-fit-to-start", "Cassandra must not start with these stores").Do("each line has a remedy")
	}
	return nil
}
