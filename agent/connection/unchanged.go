package connection

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// targetSum returns the value of Hello.target_sha256. A controller that encodes the target differently sends it again.
func targetSum(t *agentv1.Target) []byte {
	if t == nil {
		return nil
	}
	return sumOf(t)
}

func sumOf(m proto.Message) []byte {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return nil
	}
	sum := sha256.Sum256(b)
	return sum[:]
}

// SameReport reports whether two reports are equal. A ring view lists up to 1,000 members, so it is compared by
// identity: the sender keeps its view until the content changes.
func SameReport(a, b *agentv1.Report) bool {
	if a.GetInstance().GetRing() != b.GetInstance().GetRing() {
		return false
	}

	a, b = withoutRing(a), withoutRing(b)
	if a.Instance.Clients == b.Instance.Clients { // hundreds of entries, which stay until the next health check
		a.Instance.Clients, b.Instance.Clients = nil, nil
	}
	return proto.Equal(a, b)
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

// sentFacts are the large parts of the last report on a stream.
type sentFacts struct {
	// control is the stream's first message, which says what the controller understands.
	control *agentv1.Control
	view    *agentv1.RingView
	// viewSum is the hash of view, once it was needed.
	viewSum []byte
	clients *agentv1.ClientFacts
}

// shorten leaves out what the controller has. With withRing, it keeps the ring view.
func (s *sentFacts) shorten(r *agentv1.Report, withRing bool) *agentv1.Report {
	view, clients := r.GetInstance().GetRing(), r.GetInstance().GetClients()
	isSameView, isSameList := view == s.view, haveSameList(clients, s.clients)
	if s.view, s.clients = view, clients; !isSameView {
		s.viewSum = nil
	}
	if r.Instance == nil {
		return r
	}

	out := withoutRing(r)
	switch {
	case view == nil:
	case s.control.GetTakesHashes() && !withRing: // the nodes of a ring mostly share one view
		if s.viewSum == nil {
			s.viewSum = sumOf(view)
		}
		out.RingSha256 = s.viewSum
	default:
		out.Instance.Ring = view
	}

	if s.control.GetTakesHashes() && isSameList {
		out.Instance.Clients = shallow(clients, &agentv1.ClientFacts{})
		out.Instance.Clients.Seen, out.ClientsUnchanged = nil, true
	}
	return out
}

func haveSameList(a, b *agentv1.ClientFacts) bool {
	if a == nil || b == nil {
		return false
	}
	isSame := func(x, y *agentv1.SeenClient) bool { return x == y || proto.Equal(x, y) }
	return bytes.Equal(a.LeafSha256, b.LeafSha256) && slices.EqualFunc(a.Seen, b.Seen, isSame)
}
