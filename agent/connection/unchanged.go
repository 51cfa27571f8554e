package connection

import (
	"crypto/sha256"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// targetSum returns the value of Hello.target_sha256. A controller that encodes the target differently sends it again.
func targetSum(t *agentv1.Target) []byte {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(t)
	if t == nil || err != nil {
		return nil
	}
	sum := sha256.Sum256(b)
	return sum[:]
}

// SameReport reports whether two reports are equal. A ring view lists up to 1,000 members, so it is compared by
// identity: the sender keeps its view until the content changes.
func SameReport(a, b *agentv1.Report) bool {
	return a.GetInstance().GetRing() == b.GetInstance().GetRing() && proto.Equal(withoutRing(a), withoutRing(b))
}

// withoutRing returns a report that shares everything with r except the ring view.
func withoutRing(r *agentv1.Report) *agentv1.Report {
	out := shallow(r, &agentv1.Report{})
	out.Instance = shallow(r.GetInstance(), &agentv1.InstanceFacts{})
	out.Instance.Ring = nil
	return out
}

func shallow[M proto.Message](from, to M) M {
	from.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		to.ProtoReflect().Set(field, v)
		return true
	})
	return to
}

// sentRing is the last ring view on a stream.
type sentRing struct {
	view *agentv1.RingView
	// kept is true if the controller remembers it. Earlier releases do not.
	kept bool
}

// shorten leaves the ring view out of a report if the controller has it.
func (s *sentRing) shorten(r *agentv1.Report) *agentv1.Report {
	view := r.GetInstance().GetRing()
	if !s.kept || view == nil || view != s.view {
		s.view = view
		return r
	}
	r = withoutRing(r)
	r.RingUnchanged = true
	return r
}
