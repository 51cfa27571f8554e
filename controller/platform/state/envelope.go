package state

import (
	"fmt"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Limits on a command, shared by the protocol and the state machine.
const (
	// MaxCommand is the largest command in bytes.
	MaxCommand = 128 << 10
	// MaxReason is the longest reason in bytes.
	MaxReason = 1024
	// MaxDeadline is the longest time from stamp to deadline. Later deadlines are capped to it.
	MaxDeadline = 10 * time.Minute
	// DefaultTimeout applies to a Proposal without a Timeout.
	DefaultTimeout = 5 * time.Second

	// envelopeVersion and kindVersion are the newest versions that this controller supports.
	envelopeVersion = 1
	kindVersion     = 1
	// keepOutcome is how long after its deadline a command's outcome is kept for a repeat.
	keepOutcome = time.Minute
)

// Kind is the name of a command in envelopes and in the audit log: its full protobuf name.
func Kind(command proto.Message) string {
	return string(command.ProtoReflect().Descriptor().FullName())
}

// NewEnvelope wraps a proposal. The leader still has to stamp it. It fails with Invalid when the proposal can never
// become an entry: no actor, command too large, a field out of bounds.
func NewEnvelope(p Proposal, now time.Time) (*clusterv1.Envelope, error) {
	if p.Command == nil {
		return nil, fault.New(fault.Invalid, "no-command", "the proposal holds no command")
	}
	body, err := proto.MarshalOptions{Deterministic: true}.Marshal(p.Command)
	if err != nil {
		return nil, fmt.Errorf("encode %s: %w", Kind(p.Command), err)
	}
	id, timeout := p.ID, p.Timeout
	if id == "" {
		fresh, err := uuid.NewV7() // time-ordered, so new outcomes append to their index
		if err != nil {
			return nil, fmt.Errorf("draw an id: %w", err)
		}
		id = fresh.String()
	}
	if timeout <= 0 {
		timeout = DefaultTimeout
	}
	e := &clusterv1.Envelope{
		Version: envelopeVersion, Id: id, Deadline: timestamppb.New(now.Add(min(timeout, MaxDeadline))),
		Tenant: p.Tenant, Zone: p.Zone, Actor: p.Actor, CorrelationId: p.CorrelationID, Reason: p.Reason,
		Kind: Kind(p.Command), KindVersion: kindVersion, Command: body, RequestSha256: p.Request,
		Source: clip.Bytes(p.Source, 64), Resource: clip.Bytes(p.Resource, 512), Sealed: p.Sealed, Precondition: p.Precondition,
		Level: p.Level, AuthorizedAt: p.AuthorizedAt,
	}
	return e, checkBounds(e)
}

// checkBounds must be deterministic, because Apply also uses it to refuse invalid entries that reached the log.
func checkBounds(e *clusterv1.Envelope) error {
	for _, f := range []struct {
		name     string
		size     int
		min, max int
	}{
		{"id", len(e.Id), 1, 64}, {"actor", len(e.Actor), 1, 2048}, {"kind", len(e.Kind), 1, 128},
		{"tenant", len(e.Tenant), 0, 63}, {"zone", len(e.Zone), 0, 63},
		{"correlation id", len(e.CorrelationId), 0, 128}, {"reason", len(e.Reason), 0, MaxReason},
		{"command", len(e.Command), 0, MaxCommand}, {"sealed part", len(e.Sealed), 0, MaxCommand},
		{"request's hash", len(e.RequestSha256), 0, 32},
	} {
		if f.size < f.min {
			return fault.New(fault.Invalid, "bad-envelope", "the command has no %s", f.name)
		}
		if f.size > f.max {
			return fault.New(fault.Invalid, "too-large", "the command's %s has %d bytes, %d are allowed", f.name, f.size, f.max).
				Do("split the request into smaller ones")
		}
	}
	if e.Deadline == nil {
		return fault.New(fault.Invalid, "bad-envelope", "the command has no deadline")
	}
	return nil
}

// Check reports whether controllers of this version can apply the envelope. The leader calls it before appending,
// because an unknown kind in the log would stop every controller. The fault is Invalid for a bad envelope, Refused for
// one from a newer version, and Unavailable for a command that needs a finalized upgrade.
func (s *Store) Check(e *clusterv1.Envelope) error {
	if err := checkBounds(e); err != nil {
		return err
	}
	if err := s.checkVersion(e); err != nil {
		return err
	}
	if n, later := s.registry.since[e.Kind]; later && !s.InForce(n) {
		return NotUpgraded("this opens when the upgrade of the controllers is finalized")
	}
	return nil
}

func (s *Store) checkVersion(e *clusterv1.Envelope) *fault.Error {
	switch {
	case e.Version > envelopeVersion:
		return fault.New(fault.Refused, "newer-command", "the envelope has version %d, this controller knows %d", e.Version,
			envelopeVersion).
			Do("install the newer csm-controller here; it continues where it stopped")
	case s.registry.handlers[e.Kind] == nil:
		return fault.New(fault.Refused, "newer-command", "this controller does not know the command %.128q", e.Kind).
			Do("install the newer csm-controller here; it continues where it stopped")
	case e.Kind == schemaKind && !s.knows(e.Command):
		return fault.New(fault.Refused, "newer-command", "this controller does not know a change of the schema that the others have made").
			Do("install the newer csm-controller here; it continues where it stopped")
	case e.KindVersion > kindVersion:
		return fault.New(fault.Refused, "newer-command", "the command %s has version %d, this controller knows %d", e.Kind,
			e.KindVersion, kindVersion).
			Do("install the newer csm-controller here; it continues where it stopped")
	}
	return nil
}

// EncodeFault converts a fault to the form used in the log and on the wire.
func EncodeFault(e *fault.Error) *clusterv1.Fault {
	if e == nil {
		return nil
	}
	return &clusterv1.Fault{Code: uint32(e.Code), Reason: clip.Bytes(e.Reason, maxFaultText), Message: clip.Bytes(e.Message, maxFaultText),
		Remedy: clip.Bytes(e.Remedy, maxFaultText)}
}

// DecodeFault is the inverse of EncodeFault.
func DecodeFault(f *clusterv1.Fault) *fault.Error {
	if f == nil {
		return nil
	}
	return &fault.Error{Code: fault.Code(f.Code), Reason: f.Reason, Message: f.Message, Remedy: f.Remedy}
}

// maxFaultText bounds each text of a fault in the log and on the wire, in bytes.
const maxFaultText = 4096

// encodeReply encodes a reply with its type, so that any controller can decode it to the type the handler returned.
func encodeReply(m proto.Message) ([]byte, error) {
	if m == nil || !m.ProtoReflect().IsValid() {
		m = &clusterv1.Empty{}
	}
	var any anypb.Any
	if err := anypb.MarshalFrom(&any, m, proto.MarshalOptions{Deterministic: true}); err != nil {
		return nil, fmt.Errorf("encode the reply: %w", err)
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(&any)
}

// DecodeOutcome converts an outcome of Apply into a Result or its fault. kind names the command in errors.
func DecodeOutcome(o *clusterv1.Outcome, kind string) (Result, error) {
	if o == nil {
		return Result{}, fault.New(fault.Unknown, "no-outcome", "%s: the log gave no outcome", kind).Do("ask again with the same id")
	}
	res := Result{Index: o.Index, Repeated: o.Repeated, Time: o.Time.AsTime()}
	if o.Fault != nil {
		return res, DecodeFault(o.Fault)
	}
	var any anypb.Any
	if err := proto.Unmarshal(o.Reply, &any); err != nil {
		return res, fmt.Errorf("decode the reply of %s: %w", kind, err)
	}
	reply, err := any.UnmarshalNew()
	if err != nil {
		return res, fmt.Errorf("decode the reply of %s: %w", kind, err)
	}
	res.Reply = reply
	return res, nil
}
