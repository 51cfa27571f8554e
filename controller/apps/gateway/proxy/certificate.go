package proxy

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"log/slog"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// certifyPause follows each certificate and each refusal, so that a lasting fault cannot fill the ledger or the audit log.
const certifyPause = time.Minute

// renewCertificate replaces the certificate when it is due, or when the gateway has another host or authority.
func (p *Proxy) renewCertificate(ctx context.Context) {
	failures := failureLog{log: p.Logger, failed: "failed to get a certificate", recovered: "got a certificate again"}
	var current MetadataCertificate
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.routesRead:
		}
		r, c := p.routes.Load(), p.certificate.Load()
		fits := c != nil && slices.Contains(c.Leaf.DNSNames, r.Host) && current.Authority == r.Authority
		if len(r.Routes) == 0 || fits && p.Clock.Now().Before(current.RenewTime) {
			continue
		}
		next, err := p.certify(ctx)
		if err == nil {
			current = next
		}
		failures.note(ctx, err)
		if !fault.Is(err, fault.Unavailable) {
			p.pause(ctx, certifyPause, nil)
		}
	}
}

// certify gets a certificate for a new key.
func (p *Proxy) certify(ctx context.Context) (issued MetadataCertificate, err error) {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		return issued, err
	}
	csr, err := certificate.NewRequest(key, certificate.Names{})
	if err != nil {
		return issued, err
	}
	if issued, err = p.Source.Certify(ctx, csr); err != nil {
		return issued, err
	}
	chain, err := certificate.ParseChain(issued.Chain)
	if err != nil {
		return issued, err
	}
	p.certificate.Store(&tls.Certificate{Certificate: issued.Chain, PrivateKey: key, Leaf: chain[0]})
	p.save(ctx)
	p.Logger.Info("the metadata service has a new certificate", "authority", issued.Authority, "not_after", chain[0].NotAfter)
	return issued, nil
}

// failureLog logs a repeated failure once, and its end.
type failureLog struct {
	log               *slog.Logger
	failed, recovered string
	reason            string
}

func (l *failureLog) note(ctx context.Context, err error) {
	switch f := fault.From(err); {
	case ctx.Err() != nil:
	case err == nil && l.reason != "":
		l.reason = ""
		l.log.Info(l.recovered)
	case err != nil && f.Reason != l.reason:
		l.reason = f.Reason
		l.log.Warn(l.failed, "error", err, "remedy", f.Remedy)
	}
}
