// Package nonce issues and redeems the anti-replay nonces of ACME (RFC 8555, 6.5), outside the replicated state.
//
// Only the controller that issued a nonce can redeem it, so it works once in the whole system. Other controllers ask
// that one. A restart invalidates all its nonces, and clients then retry with a new one.
package nonce

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"sync"
	"time"

	"google.golang.org/grpc"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const (
	// window is how many later nonces make one invalid. Each costs one bit.
	window = 1 << 20
	// A nonce is a hash of the controller's name, and one AES block with a counter and eight zero bytes.
	prefixSize = 8
	askWithin  = 2 * time.Second
)

var encoding = base64.RawURLEncoding.Strict()

// Peers reaches the other controllers. feature.Quorum implements it.
type Peers interface {
	Peers() []string
	Dial(ctx context.Context, controller string) (grpc.ClientConnInterface, error)
}

// Nonces are the nonces of one controller. It is safe for concurrent use.
type Nonces struct {
	clusterv1.UnimplementedAcmeServiceServer
	prefix []byte
	block  cipher.Block
	peers  Peers

	mu     sync.Mutex
	next   uint64
	unused [window / 8]byte
}

// New returns the Nonces of the named controller.
func New(controller string, peers Peers) *Nonces {
	key := make([]byte, 32)
	rand.Read(key)
	block, _ := aes.NewCipher(key) // the key has a valid size
	return &Nonces{prefix: prefixOf(controller), block: block, peers: peers}
}

func prefixOf(controller string) []byte {
	sum := sha256.Sum256([]byte(controller))
	return sum[:prefixSize]
}

func (n *Nonces) bit(counter uint64) (*byte, byte) {
	return &n.unused[counter%window/8], 1 << (counter % 8)
}

// Issue returns a new nonce.
func (n *Nonces) Issue() string {
	n.mu.Lock()
	counter := n.next
	n.next++
	bits, mask := n.bit(counter)
	*bits |= mask
	n.mu.Unlock()

	nonce := make([]byte, prefixSize+aes.BlockSize)
	copy(nonce, n.prefix)
	binary.BigEndian.PutUint64(nonce[prefixSize:], counter)
	n.block.Encrypt(nonce[prefixSize:], nonce[prefixSize:])
	return encoding.EncodeToString(nonce)
}

// Redeem uses up a nonce of any controller. It reports false if the nonce is not genuine, was used or is too old, or if
// its controller does not answer.
func (n *Nonces) Redeem(ctx context.Context, nonce string) bool {
	raw := decode(nonce)
	if raw == nil || bytes.HasPrefix(raw, n.prefix) {
		return n.redeemOwn(raw)
	}
	for _, peer := range n.peers.Peers() {
		if bytes.HasPrefix(raw, prefixOf(peer)) {
			return n.redeemAt(ctx, peer, nonce)
		}
	}
	return false
}

// decode returns nil for text that cannot be a nonce.
func decode(nonce string) []byte {
	if raw, err := encoding.DecodeString(nonce); err == nil && len(raw) == prefixSize+aes.BlockSize {
		return raw
	}
	return nil
}

func (n *Nonces) redeemAt(ctx context.Context, peer, nonce string) bool {
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	conn, err := n.peers.Dial(ctx, peer)
	if err != nil {
		return false
	}
	answer, err := clusterv1.NewAcmeServiceClient(conn).RedeemNonce(ctx, &clusterv1.RedeemNonceRequest{Nonce: nonce})
	return err == nil && answer.Valid
}

// RedeemNonce serves other controllers.
func (n *Nonces) RedeemNonce(_ context.Context, r *clusterv1.RedeemNonceRequest) (*clusterv1.RedeemNonceResponse, error) {
	return &clusterv1.RedeemNonceResponse{Valid: n.redeemOwn(decode(r.Nonce))}, nil
}

func (n *Nonces) redeemOwn(raw []byte) bool {
	if raw == nil {
		return false
	}
	var plain [aes.BlockSize]byte
	n.block.Decrypt(plain[:], raw[prefixSize:])
	counter, padding := binary.BigEndian.Uint64(plain[:]), binary.BigEndian.Uint64(plain[8:])

	n.mu.Lock()
	defer n.mu.Unlock()
	bits, mask := n.bit(counter)
	if padding != 0 || counter >= n.next || n.next-counter > window || *bits&mask == 0 {
		return false
	}
	*bits &^= mask
	return true
}
