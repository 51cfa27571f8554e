package state

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// MaxGroup is the most commands in one RunGroup.
const MaxGroup = 50

var groupKind = Kind(&clusterv1.RunGroup{})

// AllowGroups lets several commands of one kind share a raft entry. They then
// share Apply.Index, so the handler must also use Apply.Part in every key, and must not call KeepTime. Their events
// have no values before and after.
func (r *Registry) AllowGroups(command proto.Message) {
	if r.grouped == nil {
		r.grouped = map[string]bool{}
		Handle(r, func(*Apply, *clusterv1.RunGroup) (*clusterv1.Empty, error) {
			return nil, fault.New(fault.Invalid, "bad-group", "a group of commands cannot be tried") // see performGroup
		})
		r.Routine(&clusterv1.RunGroup{})
	}
	r.grouped[Kind(command)] = true
	r.Untracked(command)
}

// MayGroup reports whether a command can be part of a RunGroup.
func (s *Store) MayGroup(command proto.Message) bool { return s.registry.grouped[Kind(command)] }

// EncodePart returns a proposal as an element of RunGroup.Envelopes.
func EncodePart(p Proposal) ([]byte, error) {
	p.ID, p.AuthorizedAt = "part", 0 // the group's envelope has both
	e, err := NewEnvelope(p, time.Time{})
	if err != nil {
		return nil, err
	}
	e.Id, e.Deadline = "", nil
	return proto.Marshal(e)
}

// performGroup runs each command as perform would, but stores one outcome for all.
func (b *batch) performGroup(l *raft.Log, e *clusterv1.Envelope) (*clusterv1.Outcome, error) {
	parts, bad := b.partsOf(e)
	if bad != nil {
		return b.refuse(l, e, bad)
	}
	stored, answered := &clusterv1.GroupOutcomes{}, &clusterv1.GroupOutcomes{}
	firstEvent, refused := b.head.nextEvent, false
	for n, part := range parts {
		a := b.apply(l.Index, part)
		a.Part, a.earlierEvents = n, int(b.head.nextEvent-firstEvent)
		reply, refusal, answer, err := b.attempt(l, a)
		if err == nil {
			err = b.writeEvents(a, refusal)
		}
		if err != nil {
			return nil, err
		}
		b.feed = appendChanges(b.feed, a.touched)
		for _, c := range a.touched {
			b.wake(c.Resource)
		}
		if refusal != nil { // its wording is not replicated
			refusal, refused = &fault.Error{Code: refusal.Code, Reason: refusal.Reason}, true
		}
		stored.Outcomes = append(stored.Outcomes, &clusterv1.Outcome{Reply: reply, Fault: EncodeFault(refusal)})
		answered.Outcomes = append(answered.Outcomes, &clusterv1.Outcome{Reply: reply, Fault: EncodeFault(answer)})
	}
	reply, err := encodeReply(stored)
	if err == nil {
		err = b.record(l, e, reply, nil)
	}
	if err == nil && refused {
		reply, err = encodeReply(answered)
	}
	if err != nil {
		return nil, err
	}
	a := b.apply(l.Index, e)
	return &clusterv1.Outcome{Reply: reply, Index: l.Index, Time: timestamppb.New(a.Now)}, b.conclude(a, nil)
}

// partsOf decodes the commands of a group, and completes their envelopes.
func (b *batch) partsOf(e *clusterv1.Envelope) ([]*clusterv1.Envelope, *fault.Error) {
	bad := func() *fault.Error {
		return fault.New(fault.Invalid, "bad-group", "the group of commands is malformed, or holds one that must run alone")
	}
	group := &clusterv1.RunGroup{}
	if proto.Unmarshal(e.Command, group) != nil || len(group.Envelopes) > MaxGroup {
		return nil, bad()
	}
	parts := make([]*clusterv1.Envelope, len(group.Envelopes))
	for i, encoded := range group.Envelopes {
		part := &clusterv1.Envelope{}
		if proto.Unmarshal(encoded, part) != nil {
			return nil, bad()
		}
		part.Id, part.Deadline, part.Stamp = e.Id, e.Deadline, e.Stamp
		if !b.store.registry.grouped[part.Kind] || checkBounds(part) != nil {
			return nil, bad()
		}
		parts[i] = part
	}
	return parts, nil
}

// PartResult returns the result of the nth command of a group, whose own result is given.
func PartResult(group Result, n int) (Result, error) {
	all, _ := group.Reply.(*clusterv1.GroupOutcomes)
	if n >= len(all.GetOutcomes()) {
		return Result{}, fmt.Errorf("state: the reply to a group has no outcome %d", n)
	}
	o := all.Outcomes[n]
	if f := o.Fault; f != nil && f.Message == "" { // the group was repeated, and its stored outcome has no wording
		f.Message, f.Remedy = "the command was refused: "+f.Reason, "ask again to see the details"
	}
	res, err := DecodeOutcome(o, groupKind)
	res.Index, res.Time, res.Repeated = group.Index, group.Time, group.Repeated
	return res, err
}
