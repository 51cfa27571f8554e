package rotation

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// ExceptClosing names the exception by which an operator chooses a rolling restart. CSM then closes no internode
// connection, and the gate links waits until the restarts have ended them.
const ExceptClosing = "closing"

// timePerPair is about how long an agent takes to close the connections with one peer and see them return.
const timePerPair = 1500 * time.Millisecond

// timePerStage is about how long a request and its answer take. timePerRack is Cassandra's default request timeout, and the drain.
const timePerStage, timePerRack = 3 * time.Second, 6 * time.Second

// planClosing adds to the plan what happens to the old internode connections.
func (s *viewLoader) planClosing(p *RotationPlan) error {
	encrypts := func(m PlanMember) bool {
		n := storeupdate.StatusOf(s.statuses, m.Node)
		return n == nil || n.Internode.GetMode() != "none"
	}
	if len(p.Members) < 2 || !slices.ContainsFunc(p.Members, encrypts) {
		return nil
	}

	links, err := s.loadLinks()
	if err != nil {
		return fmt.Errorf("read the connections of %s: %w", s.r.cluster, err)
	}

	v := View{Emergency: s.r.emergency, Relaxed: s.r.relaxed}
	if v.Members, _, err = s.loadMembers(); err != nil {
		return fmt.Errorf("read the members of %s: %w", s.r.cluster, err)
	}
	if err := s.addStages(&v); err != nil {
		return err
	}

	const choice = "to end the old connections by your own rolling restart instead, add `--except " + ExceptClosing + "` to the start command"

	var again string
	if v.Emergency {
		again = ". After the retire, repeat those restarts: an intruder can connect until then"
	}

	if note, restarts := v.takeRestarting(links); restarts > 0 {
		p.Notes, p.restarts = append(p.Notes, note+again), restarts
	}
	if len(v.Members) == 0 {
		return nil
	}

	p.Notes = slices.Concat(p.Notes, v.stageNotes(links), lossNotes(v, links), []string{choice + again})
	p.undrained = v.countUndrained(links)
	return nil
}

// takeRestarting removes the members that can end their old connections only by a restart, and says why.
func (v *View) takeRestarting(links map[string]ring.NodeLinks) (note string, restarts int) {
	var names []string
	var why string
	for _, m := range v.Members {
		if cause := links[m.Node].Uncuttable; cause != "" {
			names, why = append(names, m.Name), cause
		}
	}
	v.Members = slices.DeleteFunc(v.Members, func(m Member) bool { return links[m.Node].Uncuttable != "" })

	const text = "before the retire, you must restart %s, one at a time. An old connection could hide that a node cannot dial under the new CA, " +
		"and CSM cannot close it: %s"
	return fmt.Sprintf(text, strings.Join(few.Items(names, 5), ", "), why), len(names)
}

func (v View) countUndrained(links map[string]ring.NodeLinks) (n int) {
	for _, m := range v.Members {
		if l := links[m.Node]; l.Undrainable != "" || !l.Drains {
			n++
		}
	}
	return n
}

// stageNotes tells the operator which old internode connections are closed, and how long that takes.
func (v View) stageNotes(links map[string]ring.NodeLinks) (notes []string) {
	var staged, pairwise []Member
	for _, m := range v.Members {
		if m.closing.followsOrders {
			staged = append(staged, m)
		} else {
			pairwise = append(pairwise, m)
		}
	}

	switch took := duration.About(v.pairwiseTime(pairwise, links)); {
	case len(staged) == 0:
		notes = append(notes, "before the retire, CSM closes old internode connections, one pair of nodes at a time: about "+took)
	case len(pairwise) > 0:
		notes = append(notes, fmt.Sprintf("%d of %d nodes close all their old connections, one peer at a time, which adds about %s; "+
			"their agents have not reported their connections or their racks yet", len(pairwise), len(v.Members), took))
	}

	if len(staged) > 0 {
		note := "before the retire, each node closes its connections to one peer in each data centre, and must dial it again: about " +
			duration.About(v.redialTime(staged, links))
		if !v.Emergency {
			note += ". All other connections stay open with their old certificates; if a key has leaked, add --emergency"
		}
		notes = append(notes, note)
	}
	if v.Emergency {
		notes = append(notes, v.sweepNote(links))
	}
	return notes
}

// sweepNote says how an emergency ends the connections that an intruder could open until the retire.
func (v View) sweepNote(links map[string]ring.NodeLinks) string {
	const all = "after the retire, CSM closes all old internode connections"
	const repairs = "It does not wait for streams: a repair in progress can fail or stall, and must then be started again"

	pairwise := slices.DeleteFunc(slices.Clone(v.Members), func(m Member) bool { return !v.sweepsPairwise(m) })
	took := v.pairwiseTime(pairwise, links)

	switch {
	case len(pairwise) == len(v.Members):
		return all + ", one pair of nodes at a time: about " + duration.About(took) + ". A query can lose the messages of one replica"
	case v.sweepsAtOnce():
		return all + " at once: about " + duration.About(took+timePerStage+timePerRack) +
			". The racks allow no safe order in this time, so a query of that moment can time out at any consistency level. " + repairs
	}

	took += time.Duration(v.Racks+2)*timePerStage + time.Duration(v.rackSweeps(links)+2)*timePerRack
	return all + ", one pair of racks at a time: about " + duration.About(took) + ". A query can lose the messages of one replica. " + repairs
}

// rackSweeps counts the turns between racks. One rack of a pair closes for both, if it can tell the other's connections by their address.
func (v View) rackSweeps(links map[string]ring.NodeLinks) int {
	pairs := v.Racks * (v.Racks - 1) / 2
	for _, m := range v.Members {
		l := links[m.Node]
		isForeign := func(source string) bool { return source != m.Address && source != l.Listen.String() }
		if slices.ContainsFunc(l.Sources, isForeign) {
			return 2 * pairs
		}
	}
	return pairs
}

// pairwiseTime estimates how long these members take to close all their connections. One node of each pair closes for both.
func (v View) pairwiseTime(members []Member, links map[string]ring.NodeLinks) (took time.Duration) {
	for _, m := range members {
		took += (timePerPair + links[m.Node].Spacing) * time.Duration(len(v.Members)-1) / 2
	}
	return took
}

// redialTime estimates the redials of these members. A batch keeps to one rack, and the first batches are narrow.
func (v View) redialTime(members []Member, links map[string]ring.NodeLinks) time.Duration {
	var spacing time.Duration
	datacenters, racks := map[string]bool{}, map[rack]int{}
	for _, m := range members {
		datacenters[m.Datacenter], spacing = true, max(spacing, links[m.Node].Spacing)
		racks[m.rack()]++
	}

	batches, width, widest := 0, v.redialWidth(), 1
	for _, nodes := range racks {
		batches += (nodes + width - 1) / width
		widest = max(widest, min(nodes, width))
	}
	batches += bits.Len(uint(widest)) - 1

	return time.Duration(batches) * (timePerStage + time.Duration(len(datacenters))*(timePerPair+spacing))
}

// lossNotes tells the operator what closing a connection can cost.
func lossNotes(v View, links map[string]ring.NodeLinks) (notes []string) {
	var resetting, unknown []string
	var why string
	for _, m := range v.Members {
		switch l := links[m.Node]; {
		case l.Undrainable != "":
			resetting, why = append(resetting, m.Name), m.Name+": "+l.Undrainable
		case !l.Drains:
			unknown = append(unknown, m.Name)
		}
	}

	if len(resetting)+len(unknown) < len(v.Members) {
		notes = append(notes, "a drained connection delivers what was sent. It can lose a message that is partly sent (over 64 KiB, "+
			"or on a congested link), and a query that depends on that one message then times out")
	}
	if len(resetting) > 0 {
		notes = append(notes, fmt.Sprintf("queries may time out, because connections can only be reset on %s (%s). "+
			"Resets are one request timeout apart, which protects a quorum of three replicas in one data centre. It does not protect "+
			"ALL, two replicas, quorums across data centres, range scans, counters, logged batches, or reads without speculative retry",
			strings.Join(few.Items(resetting, 5), ", "), why))
	}
	if len(unknown) > 0 {
		notes = append(notes, fmt.Sprintf("it is unknown whether connections can be drained on %s. To find out, the agent needs "+
			"its helper, and a running Cassandra with internode TLS",
			strings.Join(few.Items(unknown, 5), ", ")))
	}
	return notes
}
