package archive

import (
	"bytes"
	"context"
	"encoding/gob"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Completer adds what the state does not hold in readable form to records of one kind and tenant. It runs on the
// controller that encrypts them.
type Completer func(ctx context.Context, records []Record) error

// encode builds a segment. If the tenant is bound to other regions, a controller there does it. That controller receives
// only what the state holds, and returns only ciphertext.
func (a *Archive) encode(ctx context.Context, records []Record) (Segment, []byte, error) {
	s, file, err := a.encodeHere(ctx, records)
	if !fault.HasReason(err, keyring.ReasonElsewhere) || a.Peers == nil {
		return s, file, err
	}
	var request bytes.Buffer
	if err := gob.NewEncoder(&request).Encode(records); err != nil {
		return s, nil, err
	}
	holders, err := a.Holders(ctx, records[0].Tenant)
	if err != nil {
		return s, nil, err
	}
	var problems []string
	for _, peer := range holders {
		if s, file, err = a.encodeOn(ctx, peer, request.Bytes()); err == nil {
			return s, file, nil
		}
		problems = append(problems, peer+": "+fault.From(fault.FromGRPC(err)).Message)
	}
	return s, nil, fault.New(fault.Unavailable, keyring.ReasonElsewhere, "no controller in the regions of tenant %s encrypted its records (%s)",
		records[0].Tenant, strings.Join(problems, "; ")).Do("start a controller in those regions; the records stay in the state")
}

func (a *Archive) encodeHere(ctx context.Context, records []Record) (Segment, []byte, error) {
	if a.Complete != nil {
		if err := a.Complete(ctx, records); err != nil {
			return Segment{}, nil, err
		}
	}
	return encodeSegment(ctx, a.Keys, records)
}

func (a *Archive) encodeOn(ctx context.Context, peer string, request []byte) (Segment, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*copyTimeout)
	defer cancel()
	conn, err := a.Peers.Dial(ctx, peer)
	if err != nil {
		return Segment{}, nil, err
	}
	stream, err := clusterv1.NewSegmentEncoderServiceClient(conn).EncodeSegment(ctx)
	if err != nil {
		return Segment{}, nil, err
	}
	for chunk := range slices.Chunk(request, chunkSize) {
		if stream.Send(&clusterv1.EncodeSegmentRequest{Chunk: chunk}) != nil {
			break // Recv returns the reason
		}
	}
	if err := stream.CloseSend(); err != nil {
		return Segment{}, nil, err
	}
	var entry *clusterv1.ArchiveSegment
	file, err := receive(func() ([]byte, error) {
		r, err := stream.Recv()
		if err == nil {
			entry = r.Segment
		}
		return r.GetChunk(), err
	})
	if err != nil {
		return Segment{}, nil, err
	}
	if IDOf(file) != entry.GetId() {
		return Segment{}, nil, fmt.Errorf("segment %s arrived damaged", entry.GetId())
	}
	return segmentOf(entry), file, nil
}

// ServeEncoder registers the service through which controllers in other regions have segments encrypted.
func (a *Archive) ServeEncoder(r grpc.ServiceRegistrar) {
	clusterv1.RegisterSegmentEncoderServiceServer(r, encoder{archive: a})
}

type encoder struct {
	clusterv1.UnimplementedSegmentEncoderServiceServer
	archive *Archive
}

func (e encoder) EncodeSegment(stream clusterv1.SegmentEncoderService_EncodeSegmentServer) error {
	request, err := receive(func() ([]byte, error) {
		r, err := stream.Recv()
		return r.GetChunk(), err
	})
	if err != nil {
		return err
	}
	var records []Record
	err = gob.NewDecoder(bytes.NewReader(request)).Decode(&records)
	if err != nil || len(records) == 0 ||
		slices.ContainsFunc(records, func(r Record) bool { return r.Kind != records[0].Kind || r.Tenant != records[0].Tenant }) {
		return fault.New(fault.Invalid, "bad-records", "a segment needs records of one kind and one tenant")
	}
	s, file, err := e.archive.encodeHere(stream.Context(), records)
	if err != nil {
		return fault.From(err)
	}
	for chunk := range slices.Chunk(file, chunkSize) {
		if err := stream.Send(&clusterv1.EncodeSegmentResponse{Segment: s.proto(), Chunk: chunk}); err != nil {
			return err
		}
	}
	return nil
}
