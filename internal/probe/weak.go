package probe

import (
	"context"
	"crypto/tls"
	"errors"
	"slices"
)

const versionSSL30 = 0x0300

// noteAccepted records a version and a suite that the server chose.
func (p *prober) noteAccepted(version, suite uint16) {
	r := &p.Result
	if r.Suite == "" {
		r.Suite = suiteName(suite)
	}
	if name := tls.VersionName(version); !slices.Contains(r.Protocols, name) {
		r.Protocols = append(r.Protocols, name)
		slices.Sort(r.Protocols)
		slices.Reverse(r.Protocols)
	}
	if name := suiteName(suite); indexOf(weakSuites, suite) >= 0 && !slices.Contains(r.WeakSuites, name) {
		r.WeakSuites = append(r.WeakSuites, name)
	}
}

// offer sends a hand-made hello on a new connection. Its error is errRefused if the server declined.
func (p *prober) offer(ctx context.Context, version uint16, suites []suite, withChain bool) (h serverHello, err error) {
	if p.Result.Connections >= maxConnections {
		p.Result.Problem = "stopped at the limit of connections; the port may accept more weak suites"
		return h, errors.New(p.Result.Problem)
	}
	if failed := p.connect(ctx, func(c *conn) { h, err = sayHello(c, version, suites, p.ServerName, withChain) }); failed != nil {
		return h, failed
	}
	if h.version != 0 {
		p.noteAccepted(h.version, h.suite)
	}
	if err != nil && !errors.Is(err, errRefused) {
		p.Result.Problem = p.describe(err)
	}
	return h, err
}

// tryOldHandshake gets the chain of a server that crypto/tls cannot talk to. Before TLS 1.3 it is sent unencrypted.
func (p *prober) tryOldHandshake(ctx context.Context) {
	h, _ := p.offer(ctx, tls.VersionTLS12, allSuites, true)
	p.version, p.suite, p.Result.Chain = h.version, h.suite, h.chain
}

// tryWeakness spends one connection on the question whose answer adds most. A server that refuses all weak suites
// also refuses all old versions.
func (p *prober) tryWeakness(ctx context.Context) {
	if len(p.Result.WeakSuites) > 0 && p.version == tls.VersionTLS12 {
		_, _ = p.offer(ctx, tls.VersionTLS11, weakSuites, false) // offer records the outcome
		return
	}
	_, err := p.offer(ctx, tls.VersionTLS12, weakSuites, false)
	p.Result.Exhaustive = errors.Is(err, errRefused) && len(p.Result.WeakSuites) == 0
}

// listWeaknesses offers ever older versions, and then ever fewer weak suites, until the server refuses.
func (p *prober) listWeaknesses(ctx context.Context) {
	for version := min(p.version-1, tls.VersionTLS12); version >= versionSSL30; {
		h, err := p.offer(ctx, version, allSuites, false)
		if errors.Is(err, errRefused) {
			break
		}
		if err != nil {
			return
		}
		version = h.version - 1
	}
	for {
		left := slices.DeleteFunc(slices.Clone(weakSuites), func(s suite) bool { return slices.Contains(p.Result.WeakSuites, s.name) })
		if _, err := p.offer(ctx, tls.VersionTLS12, left, false); err != nil {
			p.Result.Exhaustive = errors.Is(err, errRefused)
			return
		}
	}
}
