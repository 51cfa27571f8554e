package probe

import (
	"context"
	"crypto/tls"
	"errors"
	"slices"
)

// examineDeeply lists versions, suites and chains. A list ends with a refusal, which a server that limits connections also gives.
// The lists therefore count as complete only if the server still accepts a hello afterwards.
func (p *prober) examineDeeply(ctx context.Context) {
	r, last := &p.Result, hello{version: p.version, suites: oldSuites}
	complete := p.listOldVersions(ctx)
	if p.version == tls.VersionTLS13 {
		last.suites = newSuites
		complete = complete && p.listSuites(ctx, p.version, newSuites)
	}
	if complete {
		allKeyTypes := p.listChains(ctx)
		_, err := p.offer(ctx, last)
		r.Exhaustive, r.AllSuites, r.AllKeyTypes = err == nil, err == nil, err == nil && allKeyTypes
	}
	if !r.AllKeyTypes && r.Problem == "" {
		r.Problem = "the port refused what it had accepted before; it may limit connections"
	}
}

// listOldVersions offers ever older versions from TLS 1.2 down, and lists the suites of each that the server accepts.
func (p *prober) listOldVersions(ctx context.Context) (complete bool) {
	for version := min(p.version, tls.VersionTLS12); version >= versionSSL30; version-- {
		h, err := p.offer(ctx, hello{version: version, suites: oldSuites})
		if errors.Is(err, errRefused) {
			return true // a server answers with an older version if it has one
		}
		if version = h.version; err != nil || !p.listSuites(ctx, version, oldSuites) {
			return false
		}
	}
	return true
}

// listSuites offers ever fewer suites, until the server refuses.
func (p *prober) listSuites(ctx context.Context, version uint16, suites []suite) (complete bool) {
	for {
		suites = filter(suites, func(s suite) bool { return !p.accepted(s) })
		if _, err := p.offer(ctx, hello{version: version, suites: suites}); err != nil {
			return errors.Is(err, errRefused)
		}
	}
}

func (p *prober) accepted(s suite) bool { return slices.Contains(p.Result.Suites, s.name) }
