package consensus

import (
	"context"
	"strings"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// tracedStore records a span for each entry that carries a traceparent. Tracing stays outside the store, because
// nothing that Apply decides may depend on it.
type tracedStore struct {
	*state.Store
	tracer *tracing.Tracer
}

// ApplySteps starts the spans first, because the batch wakes watchers that look them up.
func (s tracedStore) ApplySteps(logs []*raft.Log, step func()) []any {
	if s.tracer != nil {
		applied := s.Applied()
		for _, l := range logs {
			if l.Type != raft.LogCommand || l.Index <= applied {
				continue
			}
			if parent := traceparentOf(l.Data); parent != "" {
				defer s.tracer.Apply(parent, l.Index).End(nil)
			}
		}
	}
	return s.Store.ApplySteps(logs, step)
}

// traceparentOf reads one field of an encoded envelope, without the cost of decoding the others.
func traceparentOf(envelope []byte) string {
	field := (*clusterv1.Envelope)(nil).ProtoReflect().Descriptor().Fields().ByName("traceparent").Number()
	for len(envelope) > 0 {
		number, _, size := protowire.ConsumeField(envelope)
		if size < 0 {
			break
		}
		if number == field {
			value, _ := protowire.ConsumeString(envelope[protowire.SizeTag(field):size])
			return value
		}
		envelope = envelope[size:]
	}
	return ""
}

// tracedStream is a stream whose context has a span.
type tracedStream struct {
	grpc.ServerStream
	ctx context.Context
}

func (s tracedStream) Context() context.Context { return s.ctx }

// serveTraced continues the trace of the calling controller, if it sent one.
func (n *Node) serveTraced(method string, s grpc.ServerStream, serve func(grpc.ServerStream) error) error {
	if n.cfg.Tracer == nil || tracing.Incoming(s.Context()) == "" {
		return serve(s)
	}
	ctx, span := n.cfg.Tracer.Serve(s.Context(), tracing.Incoming(s.Context()), strings.TrimPrefix(method, "/"))
	err := serve(tracedStream{s, ctx})
	span.End(err)
	return err
}
