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
	if name := suiteName(suite); !slices.Contains(r.Suites, name) {
		if r.Suites = append(r.Suites, name); indexOf(weakSuites, suite) >= 0 {
			r.WeakSuites = append(r.WeakSuites, name)
		}
	}
}

// offer sends a hand-made hello on a new connection. Its error is errRefused if the server declined.
func (p *prober) offer(ctx context.Context, o hello) (h serverHello, err error) {
	if p.Result.Connections >= maxConnections {
		p.Result.Problem = "stopped at the limit of connections; the port may accept more suites"
		return h, errors.New(p.Result.Problem)
	}
	if failed := p.connect(ctx, func(c *conn) { h, err = o.say(c, p.ServerName) }); failed != nil {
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

// tryOldHandshake gets the chain of a server that crypto/tls cannot talk to.
func (p *prober) tryOldHandshake(ctx context.Context) {
	h, _ := p.offer(ctx, hello{version: tls.VersionTLS13, suites: slices.Concat(readableSuites, oldSuites), withChain: true})
	p.version, p.Result.Chain = h.version, h.chain
}

// tryWeakness spends one connection on the question whose answer adds most. A server that refuses all weak suites
// also refuses all old versions.
func (p *prober) tryWeakness(ctx context.Context) {
	if len(p.Result.WeakSuites) > 0 && p.version == tls.VersionTLS12 {
		_, _ = p.offer(ctx, hello{version: tls.VersionTLS11, suites: weakSuites}) // offer records the outcome
		return
	}
	_, err := p.offer(ctx, hello{version: tls.VersionTLS12, suites: weakSuites})
	p.Result.Exhaustive = errors.Is(err, errRefused) && len(p.Result.WeakSuites) == 0
}
