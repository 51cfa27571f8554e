package hsmapi

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Service lets the other controllers use this controller's tokens. Open reports whether this controller may use keys.
type Service struct {
	clusterv1.UnimplementedHSMServiceServer
	Tokens *hsm.Tokens
	Open   func() bool
	// Uses records the operations of this controller's tokens.
	Uses keyring.UseLog
}

func (d Deps) servePeers(r grpc.ServiceRegistrar) {
	clusterv1.RegisterHSMServiceServer(r, Service{Tokens: d.Tokens, Open: d.Unsealed, Uses: d.Recorder})
}

func (s Service) checkUnsealed() error {
	if !s.Open() {
		return fault.New(fault.Unavailable, "sealed", "the controller is sealed")
	}
	return nil
}

// problemToFault converts a token's error to a fault for the calling controller.
func problemToFault(err error) error {
	p := (*wire.Problem)(nil)
	if f := (*fault.Error)(nil); !errors.As(err, &f) && errors.As(err, &p) {
		if p.Class == wire.Refused {
			return fault.New(fault.Refused, "hsm-refused", "%v", p)
		}
		return fault.New(fault.Unavailable, "hsm-failed", "%v", p)
	}
	return err
}

// HSMSign signs with one of this controller's tokens.
func (s Service) HSMSign(ctx context.Context, r *clusterv1.HSMSignRequest) (*clusterv1.HSMSignResponse, error) {
	if err := s.checkUnsealed(); err != nil {
		return nil, err
	}
	key := wire.Key{Public: r.GetPublic(), ID: r.GetId(), Sealed: r.GetSealed()}
	sig, err := s.Tokens.SignHere(withPurpose(ctx, r.GetPurpose()),
		wire.SignRequest{Key: key, Digest: r.GetDigest(), Hash: uint(r.GetHash()), PSS: r.GetPss()})
	if err == nil && r.GetPurpose().GetObject() == string(keyring.Certificate) {
		err = s.Uses.Flush(ctx) // the caller will issue the certificate even if this controller crashes
	}
	if err != nil {
		return nil, problemToFault(err)
	}
	return &clusterv1.HSMSignResponse{Signature: sig}, nil
}

// HSMFind looks for a key in the tokens of this controller.
func (s Service) HSMFind(ctx context.Context, r *clusterv1.HSMFindRequest) (*clusterv1.HSMFindResponse, error) {
	if err := s.checkUnsealed(); err != nil {
		return nil, err
	}
	key, err := s.Tokens.FindHere(withPurpose(ctx, r.GetPurpose()), r.GetUri(), r.GetPublics())
	return &clusterv1.HSMFindResponse{Public: key.Public, Id: key.ID}, err
}

// HSMGenerate generates a key in one of this controller's tokens.
func (s Service) HSMGenerate(ctx context.Context, r *clusterv1.HSMGenerateRequest) (*clusterv1.HSMGenerateResponse, error) {
	if err := s.checkUnsealed(); err != nil {
		return nil, err
	}
	made, err := s.Tokens.GenerateHere(withPurpose(ctx, r.GetPurpose()),
		wire.GenerateRequest{ID: r.GetId(), Label: r.GetLabel(), Algorithm: r.GetAlgorithm()})
	if err == nil {
		err = s.Uses.Flush(ctx)
	}
	return &clusterv1.HSMGenerateResponse{Public: made.Public, Sealed: made.Sealed}, problemToFault(err)
}

// HSMTokens describes the tokens of this controller.
func (s Service) HSMTokens(context.Context, *clusterv1.HSMTokensRequest) (*clusterv1.HSMTokensResponse, error) {
	out := &clusterv1.HSMTokensResponse{}
	for _, t := range s.Tokens.Status() {
		out.Tokens = append(out.Tokens,
			&clusterv1.HSMToken{Name: t.Name, State: string(t.State), Since: timestamppb.New(t.Since),
				Problem: clip.Bytes(t.Problem, 1024), Profile: t.Profile,
				Label: t.Info.Label, Serial: t.Info.Serial, Manufacturer: t.Info.Manufacturer, Model: t.Info.Model,
				Firmware: t.Info.Firmware, Sessions: uint32(t.Info.Sessions),
				Load: uint32(t.Load), Operations: t.Done, Failed: t.Failed, Opened: t.Opened,
				Mechanisms: wire.Mechanisms(t.Info.Mechanisms)})
	}
	return out, nil
}

// HSMKeys lists the keys of one token.
func (s Service) HSMKeys(ctx context.Context, r *clusterv1.HSMKeysRequest) (*clusterv1.HSMKeysResponse, error) {
	keys, more, err := s.Tokens.Keys(ctx, r.GetToken())
	out := &clusterv1.HSMKeysResponse{More: more}
	for _, k := range keys {
		out.Keys = append(out.Keys,
			&clusterv1.HSMKey{Id: k.ID, Label: k.Label, Public: k.Public, Extractable: k.Extractable, Secret: k.Secret})
	}
	return out, problemToFault(err)
}

// HSMTest tests one token by signing with it.
func (s Service) HSMTest(ctx context.Context, r *clusterv1.HSMTestRequest) (*clusterv1.HSMTestResponse, error) {
	ctx = withPurpose(ctx, r.GetPurpose())
	m, err := s.Tokens.Test(ctx, r.GetToken(), int(min(r.GetWorkers(), 256)),
		min(time.Duration(r.GetDurationMs())*time.Millisecond, testAtMost))
	if err == nil && m.Signatures == 0 {
		err = m.Err
	}
	return &clusterv1.HSMTestResponse{Algorithm: string(m.Algorithm), Signatures: uint64(m.Signatures),
		Failed: uint64(m.Failed), TookUs: m.Took.Microseconds(),
		P50Us: m.P50.Microseconds(), P99Us: m.P99.Microseconds()}, problemToFault(err)
}

// testAtMost limits a measurement, which competes with real signatures.
const testAtMost = 30 * time.Second

// HSMActivate gives a token a custodian's share of its PIN. Without a share, it reopens the token.
func (s Service) HSMActivate(ctx context.Context, r *clusterv1.HSMActivateRequest) (*clusterv1.HSMActivateResponse, error) {
	if r.GetShare() != "" {
		have, need, err := s.Tokens.AddShare(ctx, r.GetToken(), r.GetActor(), r.GetShare())
		return &clusterv1.HSMActivateResponse{Have: uint32(have), Need: uint32(need)}, err
	}
	return &clusterv1.HSMActivateResponse{}, s.Tokens.Activate(r.GetToken())
}
