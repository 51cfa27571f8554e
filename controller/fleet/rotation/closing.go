package rotation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// ExceptClosing names the exception by which an operator chooses a rolling restart. CSM then closes no internode
// connection, and the gate links waits until the restarts have ended them.
const ExceptClosing = "closing"

// From schemaRestartChoice on, a rotation accepts ExceptClosing. It changes no table.
const schemaRestartChoice = 9861

// timePerPair is about how long an agent takes to close the connections with one peer and see them return.
const timePerPair = 1500 * time.Millisecond

// checkRestartChoice names the cause where Apply, like older controllers, would take ExceptClosing for an unknown client.
func (r *Rotations) checkRestartChoice(ctx context.Context, except []string) error {
	if !slices.Contains(except, ExceptClosing) {
		return nil
	}

	return r.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		if upgraded, err := state.InForce(ctx, q, schemaRestartChoice); err != nil || upgraded {
			return err
		}
		return state.NotUpgraded("a rotation can leave old connections to a rolling restart once the upgrade is finalized")
	})
}

// planClosing returns the plan's notes on the old internode connections.
func (s *viewLoader) planClosing(members []PlanMember) ([]string, error) {
	encrypts := func(m PlanMember) bool {
		n := move.StandingOf(s.standings, m.Node)
		return n == nil || n.Internode.GetMode() != "none"
	}
	if len(members) < 2 || !slices.ContainsFunc(members, encrypts) {
		return nil, nil
	}

	links, err := s.loadLinks()
	if err != nil {
		return nil, fmt.Errorf("read the connections of %s: %w", s.r.cluster, err)
	}
	upgraded, err := state.InForce(s.ctx, s.q, schemaRestartChoice)
	if err != nil {
		return nil, fmt.Errorf("read the schema: %w", err)
	}

	choice := "to end the old connections by your own rolling restart instead, add `--except " + ExceptClosing + "` to the start command"
	if !upgraded {
		choice += ", after `csm system finalize-upgrade`"
	}
	return append(closingNotes(members, links), choice), nil
}

// closingNotes tells the operator what closing the old internode connections can cost, and how long it takes.
func closingNotes(members []PlanMember, links map[string]ring.NodeLinks) []string {
	var resetting, unknown []string
	var why string
	var took time.Duration
	for _, m := range members {
		l := links[m.Node]
		took += (timePerPair + l.Spacing) * time.Duration(len(members)-1) / 2 // one node of each pair closes for both
		switch {
		case l.Undrainable != "":
			resetting, why = append(resetting, m.Name), m.Name+": "+l.Undrainable
		case !l.Drains:
			unknown = append(unknown, m.Name)
		}
	}

	notes := []string{"before the retire, CSM closes old internode connections, one pair of nodes at a time: about " + roughly(took)}
	if len(resetting)+len(unknown) < len(members) {
		notes = append(notes, "a drained connection delivers what was sent. It can lose a message that is partly sent (over 64 KiB, "+
			"or on a congested link), and a query that depends on that one message then times out")
	}
	if len(resetting) > 0 {
		notes = append(notes, fmt.Sprintf("queries may time out, because connections can only be reset on %s (%s). "+
			"Resets are one request timeout apart, which protects a quorum of three replicas in one data centre. It does not protect "+
			"ALL, two replicas, quorums across data centres, range scans, counters, logged batches, or reads without speculative retry",
			strings.Join(firstOf(resetting, 5), ", "), why))
	}
	if len(unknown) > 0 {
		notes = append(notes, fmt.Sprintf("it is unknown whether connections can be drained on %s. An older agent resets them without "+
			"a pause, so any query may time out: upgrade it. A current agent needs its helper, and a running Cassandra with internode TLS",
			strings.Join(firstOf(unknown, 5), ", ")))
	}
	return notes
}

// roughly formats an estimate.
func roughly(d time.Duration) string {
	switch {
	case d < 2*time.Minute:
		return fmt.Sprintf("%.0f seconds", d.Seconds())
	case d < 2*time.Hour:
		return fmt.Sprintf("%.0f minutes", d.Minutes())
	case d < 48*time.Hour:
		return fmt.Sprintf("%.0f hours", d.Hours())
	}
	return fmt.Sprintf("%.0f days", d.Hours()/24)
}
