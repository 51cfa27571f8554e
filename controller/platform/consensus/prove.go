package consensus

import (
	"context"
	"crypto/sha256"
	"net"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Proof is what a handshake with another controller showed.
type Proof struct {
	Name string
	// Leaf is the SHA-256 of the leaf that it serves to new connections.
	Leaf [sha256.Size]byte
	// Trusts holds the SHA-256 of each system CA root that it reports trusting.
	Trusts [][]byte
}

// Prove opens a new connection to every other controller and completes a call on it. That shows which certificate the
// peer now serves, and that each side accepts the other's. Controllers that do not answer within a second are omitted.
// A sole controller returns a proof for itself.
func (n *Node) Prove(ctx context.Context) []Proof {
	var mu sync.Mutex
	var wg sync.WaitGroup
	var out []Proof
	members := n.dir.trusted()
	for _, m := range members {
		if m.ID == n.cfg.NodeID {
			continue
		}
		wg.Go(func() {
			if p, err := n.prove(ctx, m); err == nil {
				mu.Lock()
				defer mu.Unlock()
				out = append(out, p)
			}
		})
	}
	wg.Wait()
	if c, err := n.cfg.Identity.Certificate(); err == nil && len(members) == 1 {
		out = append(out, Proof{Name: n.cfg.Name, Leaf: sha256.Sum256(c.Certificate[0]), Trusts: n.trusts()})
	}
	return out
}

func (n *Node) prove(ctx context.Context, m Member) (p Proof, err error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	c, err := n.trans.Dial(ctx, transport.GRPC, m.Address)
	if err != nil {
		return p, err
	}
	defer c.Close()
	cc, err := grpc.NewClient("passthrough:///"+m.Address, grpc.WithTransportCredentials(insecure.NewCredentials()), // TLS is done
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return c, nil }))
	if err != nil {
		return p, err
	}
	defer cc.Close()
	r, err := clusterv1.NewClusterServiceClient(cc).Ping(ctx, &clusterv1.PingRequest{})
	if err != nil {
		return p, err
	}
	return Proof{Name: m.Name, Leaf: sha256.Sum256(c.State.PeerCertificates[0].Raw), Trusts: r.GetTrusts()}, nil
}

// trusts returns the SHA-256 of each root that this controller currently trusts.
func (n *Node) trusts() (out [][]byte) {
	for _, r := range n.cfg.Identity.Roots() {
		sum := sha256.Sum256(r.Raw)
		out = append(out, sum[:])
	}
	return out
}
