package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// chunkSize is the bound of a chunk in ArchiveService.
	chunkSize = 256 << 10
	// copyTimeout allows a segment of 8 MB at 1 Mbit/s.
	copyTimeout = 2 * time.Minute
)

// Peers reaches the other controllers. feature.Quorum implements it.
type Peers interface {
	Peers() []string
	Dial(ctx context.Context, controller string) (grpc.ClientConnInterface, error)
}

// Mirror is the default Store: a folder on every controller. Open, Delete and List use only this controller's.
type Mirror struct {
	Folder
	Peers Peers
}

// Put sends the file to all controllers. It succeeds if this one and a majority of all hold it. The others fetch it
// when they find it in the catalog.
func (m Mirror) Put(ctx context.Context, id string, file []byte) error {
	if err := m.Folder.Put(ctx, id, file); err != nil {
		return fault.Wrap(err, fault.Unavailable, "segment-not-written", "failed to write a segment to %s: %v", m.Folder, err).
			Do("check the free space and the owner of that folder; the records stay in the state")
	}
	peers := m.Peers.Peers()
	problems := make([]string, len(peers))
	var sending panics.WaitGroup
	for i, peer := range peers {
		sending.Go(func() {
			if err := m.send(ctx, peer, id, file); err != nil {
				problems[i] = peer + ": " + fault.From(fault.FromGRPC(err)).Message
			}
		})
	}
	sending.Wait()
	problems = slices.DeleteFunc(problems, func(p string) bool { return p == "" })
	all := len(peers) + 1
	if copies := all - len(problems); copies <= all/2 {
		return fault.New(fault.Unavailable, "too-few-copies", "only %d of %d controllers stored a segment (%s)",
			copies, all, strings.Join(problems, "; ")).Do("repair or remove those controllers; the records stay in the state")
	}
	return nil
}

func (m Mirror) client(ctx context.Context, peer string) (clusterv1.ArchiveServiceClient, error) {
	conn, err := m.Peers.Dial(ctx, peer)
	return clusterv1.NewArchiveServiceClient(conn), err
}

func (m Mirror) send(ctx context.Context, peer, id string, file []byte) error {
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	client, err := m.client(ctx, peer)
	if err != nil {
		return err
	}
	stream, err := client.PutSegment(ctx)
	if err != nil {
		return err
	}
	for chunk := range slices.Chunk(file, chunkSize) {
		if stream.Send(&clusterv1.PutSegmentRequest{Id: id, Chunk: chunk}) != nil {
			break // CloseAndRecv returns the reason
		}
	}
	_, err = stream.CloseAndRecv()
	return err
}

// Repair implements Repairer with the first intact copy of another controller.
func (m Mirror) Repair(ctx context.Context, id string) error {
	problems := []string{"no other controller supplied a copy"}
	for _, peer := range m.Peers.Peers() {
		file, err := m.fetch(ctx, peer, id)
		if err != nil {
			problems = append(problems, peer+": "+fault.From(fault.FromGRPC(err)).Message)
		} else if IDOf(file) == id {
			return m.Folder.Put(ctx, id, file)
		}
	}
	return errors.New(strings.Join(problems, "; "))
}

func (m Mirror) fetch(ctx context.Context, peer, id string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	client, err := m.client(ctx, peer)
	if err != nil {
		return nil, err
	}
	stream, err := client.GetSegment(ctx, &clusterv1.GetSegmentRequest{Id: id})
	if err != nil {
		return nil, err
	}
	return receive(func() ([]byte, error) {
		r, err := stream.Recv()
		return r.GetChunk(), err
	})
}

func receive(next func() ([]byte, error)) (file []byte, err error) {
	for len(file) <= MaxSegment {
		chunk, err := next()
		if errors.Is(err, io.EOF) {
			return file, nil
		}
		if err != nil {
			return nil, err
		}
		file = append(file, chunk...)
	}
	return nil, fmt.Errorf("the segment exceeds %d bytes", MaxSegment)
}

// Serve registers the service through which other controllers use this one's folder.
func (f Folder) Serve(r grpc.ServiceRegistrar) {
	clusterv1.RegisterArchiveServiceServer(r, service{folder: f})
}

type service struct {
	clusterv1.UnimplementedArchiveServiceServer
	folder Folder
}

func (s service) PutSegment(stream clusterv1.ArchiveService_PutSegmentServer) error {
	var id string
	file, err := receive(func() ([]byte, error) {
		r, err := stream.Recv()
		if err == nil {
			id = r.Id
		}
		return r.GetChunk(), err
	})
	if err == nil {
		err = s.folder.Put(stream.Context(), id, file)
	}
	if err != nil {
		return fault.New(fault.Unavailable, "segment-not-written", "%v", err)
	}
	return stream.SendAndClose(&clusterv1.PutSegmentResponse{})
}

func (s service) GetSegment(r *clusterv1.GetSegmentRequest, stream clusterv1.ArchiveService_GetSegmentServer) error {
	file, err := ReadVerified(stream.Context(), s.folder, r.Id)
	if err != nil {
		return fault.New(fault.NotFound, "no-segment", "%v", err)
	}
	for chunk := range slices.Chunk(file, chunkSize) {
		if err := stream.Send(&clusterv1.GetSegmentResponse{Chunk: chunk}); err != nil {
			return err
		}
	}
	return nil
}
