package hsmapi

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Members is the part of the quorum that Peers needs.
type Members interface {
	Members(ctx context.Context) ([]consensus.Member, error)
	Dial(ctx context.Context, name string) (grpc.ClientConnInterface, error)
}

// Peers implements hsm.Peers by calling the other controllers.
type Peers struct {
	self, region string
	members      Members

	mu sync.Mutex
	// holders maps a public key to the controller that last signed with it.
	holders map[string]string
}

var _ hsm.Peers = (*Peers)(nil)

// NewPeers returns a controller's connection to the tokens of the others.
func NewPeers(self, region string, m Members) *Peers {
	return &Peers{self: self, region: region, members: m, holders: map[string]string{}}
}

// askTimeout is how long to wait for one controller before asking the next.
const askTimeout = 3 * time.Second

// findTimeout limits a search by one controller, which takes several signatures.
const findTimeout = 10 * time.Second

// rankPeers returns the other controllers: first the last one to use the key, then those in this region, then the rest.
func (p *Peers) rankPeers(ctx context.Context, public []byte) ([]consensus.Member, error) {
	all, err := p.members.Members(ctx)
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	holder := p.holders[string(public)]
	p.mu.Unlock()
	all = slices.DeleteFunc(slices.Clone(all), func(m consensus.Member) bool { return m.Name == p.self || !m.Trusted() })
	rank := func(m consensus.Member) int {
		switch {
		case m.Name == holder:
			return 0
		case m.Region == p.region:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(all, func(a, b consensus.Member) int { return cmp.Compare(rank(a), rank(b)) })
	return all, nil
}

func (p *Peers) dial(ctx context.Context, name string) (clusterv1.HSMServiceClient, error) {
	conn, err := p.members.Dial(ctx, name)
	if err != nil {
		return nil, err
	}
	return clusterv1.NewHSMServiceClient(conn), nil
}

// Sign implements hsm.Peers.
func (p *Peers) Sign(ctx context.Context, r wire.SignRequest) ([]byte, error) {
	all, err := p.rankPeers(ctx, r.Key.Public)
	if err != nil {
		return nil, err
	}
	err = fault.New(fault.Unavailable, "no-token", "no other controller")
	var byToken error // a token's error is more useful than "no token" from the last controller
	for _, m := range all {
		c, cerr := p.dial(ctx, m.Name)
		if cerr != nil {
			err = cerr
			continue
		}
		soon, cancel := context.WithTimeout(ctx, askTimeout)
		out, cerr := c.HSMSign(soon,
			&clusterv1.HSMSignRequest{Public: r.Key.Public, Id: r.Key.ID, Digest: r.Digest, Hash: uint32(r.Hash), Pss: r.PSS,
				Sealed: r.Key.Sealed, Purpose: purposeOf(ctx)})
		cancel()
		if cerr == nil {
			p.mu.Lock()
			p.holders[string(r.Key.Public)] = m.Name
			p.mu.Unlock()
			return out.GetSignature(), nil
		}
		err = peerError(m.Name, cerr)
		if slices.Contains([]string{"hsm-failed", "hsm-refused", "token-failing"}, fault.From(err).Reason) {
			byToken = err
		}
		if ctx.Err() != nil {
			break
		}
	}
	return nil, cmp.Or(byToken, err)
}

// peerError converts a gRPC error to a fault that names the controller.
func peerError(controller string, err error) error {
	f := *fault.From(fault.FromGRPC(err))
	f.Message = "controller " + controller + ": " + f.Message
	return &f
}

// Find implements hsm.Peers. It skips a controller that cannot be asked.
func (p *Peers) Find(ctx context.Context, uri string, publics [][]byte) (wire.Key, error) {
	all, err := p.rankPeers(ctx, nil)
	if err != nil {
		return wire.Key{}, err
	}
	var failed error = fault.New(fault.NotFound, "no-such-key", "no other controller has this key")
	for _, m := range all {
		c, err := p.dial(ctx, m.Name)
		if err != nil {
			continue
		}
		soon, cancel := context.WithTimeout(ctx, findTimeout)
		out, err := c.HSMFind(soon, &clusterv1.HSMFindRequest{Uri: uri, Publics: publics, Purpose: purposeOf(ctx)})
		cancel()
		if err == nil {
			return wire.Key{Public: out.GetPublic(), ID: out.GetId()}, nil
		}
		if err = peerError(m.Name, err); fault.HasReason(err, "key-mismatch") || fault.HasReason(err, "hsm-failed") {
			failed = err
		}
	}
	return wire.Key{}, failed
}

// Generate implements hsm.Peers.
func (p *Peers) Generate(ctx context.Context, region string, r wire.GenerateRequest) (made wire.Generated, err error) {
	none := fault.New(fault.Unavailable, "no-token", "no controller has an HSM that works").
		Do("name one in hsm.tokens of a controller.yaml, and see `csm key hsm list`")
	if region == p.region {
		return made, none
	}
	all, err := p.rankPeers(ctx, nil)
	if err != nil {
		return made, err
	}
	for _, m := range all {
		if region != "" && m.Region != region {
			continue
		}
		c, err := p.dial(ctx, m.Name)
		if err != nil {
			continue
		}
		out, err := c.HSMGenerate(ctx,
			&clusterv1.HSMGenerateRequest{Id: r.ID, Label: r.Label, Algorithm: r.Algorithm, Purpose: purposeOf(ctx)})
		if err == nil {
			return wire.Generated{Public: out.GetPublic(), Sealed: out.GetSealed()}, nil
		}
		if f := fault.FromGRPC(err); !fault.HasReason(f, "no-token") {
			return made, f
		}
	}
	return made, none
}
