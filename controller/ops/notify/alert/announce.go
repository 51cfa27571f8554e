package alert

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// A member is one of the things that an alert is about: a certificate, or a condition of one resource.
type member struct {
	// key has 48 bits, which leaves room for the level in a word. A lower level is worse.
	key      uint64
	level    uint16
	severity events.Severity
	// resource is what a silence must cover, and item the member's line in a message.
	resource, item string
}

func keyOf(sum [32]byte) uint64 { return binary.BigEndian.Uint64(sum[:]) >> 16 }

// maxItems is how many members a message names, and maxWarned how many an alert remembers.
const maxItems, maxWarned = 20, 10_000

func encodeMembers(all []member) (words []byte) {
	for _, m := range all[:min(len(all), maxWarned)] {
		words = binary.BigEndian.AppendUint64(words, m.key<<16|uint64(m.level))
	}
	return words
}

// levels returns the announced level of each member by its key.
func (a Alert) levels() map[uint64]uint16 {
	levels := map[uint64]uint16{}
	for word := range slices.Chunk(a.warned, 8) {
		levels[binary.BigEndian.Uint64(word)>>16] = binary.BigEndian.Uint16(word[6:])
	}
	return levels
}

func items(all []member) (out []string) {
	for _, m := range all[:min(len(all), maxItems)] {
		if m.item != "" {
			out = append(out, m.item)
		}
	}
	if more := len(all) - maxItems; more > 0 && len(out) > 0 {
		out = append(out, fmt.Sprintf("and %d more", more))
	}
	return out
}

// A comparison holds an alert as it is stored and as it is observed now.
type comparison struct {
	// old is the zero Alert if none is open.
	old    Alert
	change *clusterv1.ChangeAlert
	// news are the members that are new or worse. Both lists have the worst first.
	members, news []member
}

// compare completes a change from its members, of which there is at least one.
func compare(old Alert, c *clusterv1.ChangeAlert, members []member) comparison {
	out, levels := comparison{old: old, change: c, members: members}, old.levels()
	// An older row of a condition has no members.
	inherited := old.Name != "" && len(old.warned) == 0 && members[0].severity <= old.Severity
	for _, m := range members[:min(len(members), maxWarned)] {
		if level, known := levels[m.key]; !inherited && (!known || m.level < level) {
			out.news = append(out.news, m)
		}
	}
	c.Revision, c.Severity, c.Announced = old.Revision, uint32(members[0].severity), encodeMembers(members)
	c.Items, c.News, c.Silent = items(members), items(out.news), len(out.news) == 0
	return out
}

func resolution(a Alert, summary string) comparison {
	return comparison{old: a, change: &clusterv1.ChangeAlert{Name: a.Name, Revision: a.Revision, Type: a.Type, Resource: a.Resource,
		Summary: summary, Resolve: true}}
}

func (c comparison) differs() bool {
	return !c.change.Silent || !slices.Equal(c.change.Announced, c.old.warned)
}

// batches reports whether news should wait for more, because the alert was announced within the pause and its severity is no worse.
func (c comparison) batches(pause time.Duration, now time.Time) bool {
	return len(c.news) > 0 && now.Sub(c.old.Announced) < pause && c.news[0].severity <= c.old.Severity
}

// DefaultRepeat is the default of Delays.Repeat.
const DefaultRepeat = 4 * time.Hour

// reminderDue reports whether an open alert is sent again. Warnings repeat at most daily, and notices never.
func reminderDue(a Alert, d Delays, now time.Time) bool {
	every := d.RepeatAfter()
	if a.Severity < events.High {
		every = max(every, day)
	}
	return a.Severity >= events.Medium && !isAdvanceNotice(a) && now.Sub(a.Announced) >= every
}

// announcement decides how people are told of a comparison. It returns nil if there is nothing to tell or to store.
func announcement(c comparison, active silences, d Delays, now time.Time) *clusterv1.AnnounceAlert {
	old, change := c.old, c.change
	n := &clusterv1.AnnounceAlert{Change: change, Incident: old.Incident, Silence: active.covering(change.Type, c.members)}
	released := old.heldBy != "" && !active.has(old.heldBy) || old.Silence != ""
	switch {
	case change.Resolve:
		if old.Incident == 0 { // otherwise people have seen the alert, and its incidents must close
			n.HeldBy = old.heldBy
		}
	case len(c.news) > 0:
		n.HeldBy = active.covering(change.Type, c.news)
		// A lesser problem beside a serious one does not page again.
		if n.HeldBy == "" && (old.heldBy != "" || c.news[0].severity >= min(old.Peak, events.High)) {
			n.Incident++
		}
	case n.Silence == "" && (released || change.Silent && reminderDue(old, d, now)):
		n.Reminder, change.Silent, change.News = true, false, change.Items
		if old.heldBy != "" && released {
			n.Incident++
		}
	case !change.Silent: // a lesser severity
		n.HeldBy = n.Silence
	case c.differs() || n.Silence != old.Silence:
		n.HeldBy = old.heldBy
	default:
		return nil
	}
	return n
}

// maxText limits the summary and the remedy that an alert stores.
const maxText = 2048

// announce stores the comparisons and records their events. One that fails does not hold back the others.
func announce(ctx context.Context, store *state.Store, log state.Log, all []comparison, d Delays, now time.Time) error {
	active, err := activeSilences(ctx, store, now)
	if err != nil {
		return err
	}
	for _, c := range all {
		c.change.Summary, c.change.Remedy = fit(c.change.Summary, maxText), fit(c.change.Remedy, maxText)
		if n := announcement(c, active, d, now); n != nil && ctx.Err() == nil {
			_, failed := log.Propose(ctx, state.Proposal{Actor: "system", Command: n})
			err = cmp.Or(err, failed)
		}
	}
	return err
}
