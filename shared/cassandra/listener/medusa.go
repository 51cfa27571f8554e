package listener

import (
	"context"
	"crypto/tls"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// medusaMethod reads one backup, whose name is field 1 of the request (medusa/service/grpc/medusa.proto).
const medusaMethod = "/Medusa/GetBackup"

// tryMedusa asks for a backup that does not exist. Medusa has no login but a client certificate, so any answer of its own means control.
func (t Target) tryMedusa(ctx context.Context, encrypted bool) (_ Result, found bool) {
	ctx, cancel := context.WithTimeout(ctx, t.Timeout)
	defer cancel()

	var wantsCertificate atomic.Bool
	transport := insecure.NewCredentials()
	if encrypted {
		config := t.anyServer()
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			wantsCertificate.Store(true)
			return &tls.Certificate{}, nil
		}
		transport = credentials.NewTLS(config)
	}

	conn, err := grpc.NewClient("passthrough:///"+t.address(), grpc.WithTransportCredentials(transport), grpc.WithNoProxy())
	if err != nil {
		return Result{}, false
	}
	defer conn.Close()

	err = conn.Invoke(ctx, medusaMethod, wrapperspb.String("csm-tries-this-port"), &emptypb.Empty{}, grpc.MaxCallRecvMsgSize(maxBody))
	switch status.Code(err) {
	case codes.OK, codes.NotFound, codes.Internal, codes.Unknown: // its releases report a missing backup differently
		return Result{Service: Medusa, Access: Open}, true
	case codes.Unimplemented:
		return unknown("it is a gRPC server that CSM does not know"), true
	case codes.Unavailable: // gRPC's C library refuses by closing the connection, without an alert
		return Result{t.Expected, Guarded, "it asks for a client certificate"}, wantsCertificate.Load()
	default:
		return Result{}, false
	}
}
