package keyspace

import (
	"context"
	"crypto/tls"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// checkEvery is the longest pause between two checks, and minPause the shortest.
	checkEvery, minPause = 3 * time.Second, 500 * time.Millisecond
	// sessionLife bounds how long a revoked login or an untrusted node goes unnoticed: Cassandra checks a login only
	// when a connection opens.
	sessionLife = 5 * time.Minute
)

// Run keeps the keyspace connected until ctx ends.
func (k *Keyspace) Run(ctx context.Context) error {
	defer k.Close()
	for k.Config.Configured() && ctx.Err() == nil {
		_ = k.Check(ctx) // Status has the result
		k.pause(ctx, minPause, nil)
		k.pause(ctx, checkEvery-minPause, k.suspect)
	}
	<-ctx.Done()
	return nil
}

func (k *Keyspace) pause(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	t := k.Clock.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
	case <-wake:
	case <-t.Chan():
	}
}

// Close ends the session after the statements that are running.
func (k *Keyspace) Close() { k.setSession(nil, nil) }

// Check connects if necessary, renews the login if that is due, and verifies the schema and its owner. It returns Ready.
func (k *Keyspace) Check(ctx context.Context) error {
	if !k.Config.Configured() {
		return k.Ready()
	}
	select {
	case k.checking <- struct{}{}:
	case <-ctx.Done():
		return fault.From(ctx.Err())
	}
	done := make(chan struct{})
	go func() { // the driver cannot cancel a login
		defer close(done)
		defer func() { <-k.checking }()
		k.mu.Lock()
		old := k.current
		k.mu.Unlock()
		if s, problem := k.nextSession(ctx, old); ctx.Err() == nil {
			k.setSession(s, problem)
		} else if s != old {
			s.retire()
		}
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		return fault.From(ctx.Err())
	}
	return k.Ready()
}

// nextSession returns the session to use from now on, or nil. A new session is verified before it replaces the old
// one, so a renewal interrupts nothing. The old one stays if it still works, unless the ring refuses the same login.
func (k *Keyspace) nextSession(ctx context.Context, old *session) (*session, error) {
	certificate, problem := k.certificate(ctx)
	if problem == nil && (old == nil || !sameCertificate(certificate, old.certificate) || k.Clock.Since(old.began) > sessionLife) {
		var s *session
		if s, problem = k.connect(ctx, certificate, old == nil); problem == nil {
			return s, nil
		}
		if old != nil && sameCertificate(certificate, old.certificate) && fault.HasReason(problem, LoginRefused) {
			return nil, problem
		}
	}
	if old == nil {
		return nil, problem
	}
	if err := k.verify(ctx, old); err != nil {
		return nil, err
	}
	return old, problem
}

func (k *Keyspace) certificate(ctx context.Context) (*tls.Certificate, error) {
	if k.Config.TLS.Disabled {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, k.Config.Timeout)
	defer cancel()
	c, err := k.Credentials.Certificate(ctx)
	if err != nil {
		return nil, setupError(err, "no client certificate for the ledger's ring")
	}
	return c, nil
}

func sameCertificate(a, b *tls.Certificate) bool {
	return a == b || a != nil && b != nil && a.Leaf.Equal(b.Leaf)
}

func (k *Keyspace) connect(ctx context.Context, certificate *tls.Certificate, prepare bool) (*session, error) {
	if prepare {
		s, err := k.dial(certificate, "")
		if err != nil {
			return nil, err
		}
		defer s.retire()
		if err := k.prepare(ctx, s); err != nil {
			return nil, err
		}
	}
	s, err := k.dial(certificate, k.Config.Keyspace)
	if err != nil {
		return nil, err
	}
	if err := k.verify(ctx, s); err != nil {
		s.retire()
		return nil, err
	}
	return s, nil
}

func (k *Keyspace) setSession(s *session, problem error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	before := k.status
	if s != k.current {
		k.current.retire()
	}
	k.current, k.status.Connected, k.status.Problem, k.status.CertificateExpires = s, s != nil, fault.From(problem), time.Time{}
	if s != nil && s.certificate != nil {
		k.status.CertificateExpires = s.certificate.Leaf.NotAfter
	}
	switch {
	case problem == nil:
		k.status.Since = time.Time{}
	case before.Problem == nil:
		k.status.Since = k.Clock.Now()
	}
	switch {
	case problem != nil && (before.Problem == nil || before.Problem.Reason != k.status.Problem.Reason):
		k.Logger.Warn("the check of the ledger's keyspace failed; will retry", "connected", s != nil, "error", problem)
	case s != nil && (!before.Connected || !before.CertificateExpires.Equal(k.status.CertificateExpires)):
		k.Logger.Info("connected to the ledger's keyspace", "keyspace", k.Config.Keyspace, "certificate_expires", k.status.CertificateExpires)
	}
}
