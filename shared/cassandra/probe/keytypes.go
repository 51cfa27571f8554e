package probe

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"slices"
)

// keyType is a kind of key for which a server may have a certificate of its own.
type keyType struct {
	// oid is the start of the key's algorithm identifier, in DER.
	oid        string
	signatures []uint16
	// suites is the part of a suite's name that selects the key before TLS 1.3.
	suites string
}

var keyTypes = []keyType{
	{"\x06\x07\x2a\x86\x48\xce\x3d\x02\x01", []uint16{0x0403, 0x0503, 0x0603, 0x081a, 0x081b, 0x081c, 0x0203}, "_ECDSA_"},
	{"\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01", []uint16{0x0804, 0x0805, 0x0806, 0x0401, 0x0501, 0x0601, 0x0201}, "_RSA_"},
	{"\x06\x07\x2a\x86\x48\xce\x38\x04\x01", []uint16{0x0402, 0x0202}, "_DSS_"},
	{"\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x0a", []uint16{0x0809, 0x080a, 0x080b}, "_RSA_"}, // RSA-PSS
	{"\x06\x03\x2b\x65\x70", []uint16{0x0807}, "_ECDSA_"},                                       // Ed25519
	{"\x06\x03\x2b\x65\x71", []uint16{0x0808}, "_ECDSA_"},                                       // Ed448
	{"\x06\x09\x60\x86\x48\x01\x65\x03\x04\x03", []uint16{0x0904, 0x0905, 0x0906}, "ML-DSA"},
}

func signaturesOf(types []keyType) (all []uint16) {
	for _, t := range types {
		all = append(all, t.signatures...)
	}
	return all
}

// hasChain reports whether the result has a certificate with this type of key.
func (p *prober) hasChain(t keyType) bool {
	return slices.ContainsFunc(p.Result.Chains(), func(chain [][]byte) bool {
		c, err := ParseCertificate(chain[0])
		return err == nil && bytes.Contains(c.RawSubjectPublicKeyInfo[:min(20, len(c.RawSubjectPublicKeyInfo))], []byte(t.oid))
	})
}

// listChains asks for the types of keys that the result lacks. It needs the port's suites, and reports whether it came to an end.
func (p *prober) listChains(ctx context.Context) bool {
	accepted := filter(oldSuites, p.accepted)
	// Before TLS 1.3 the suite selects the key, and many servers ignore the signature algorithms for that.
	for _, t := range keyTypes[:3] {
		if suites := filter(accepted, func(s suite) bool { return s.has(t.suites) }); len(suites) > 0 && !p.hasChain(t) {
			if _, err := p.fetchChain(ctx, hello{version: tls.VersionTLS12, suites: suites}); err != nil {
				return false
			}
		}
	}
	o := hello{version: p.version, suites: filter(accepted, func(s suite) bool { return s.has("DHE_") })}
	if p.version == tls.VersionTLS13 {
		o.suites = readableSuites
	}
	for range keyTypes {
		o.signatures = signaturesOf(filter(keyTypes, func(t keyType) bool { return !p.hasChain(t) }))
		if added, err := p.fetchChain(ctx, o); !added {
			return err == nil || errors.Is(err, errRefused)
		}
	}
	p.Result.Problem = "the port sends another certificate each time; scan the servers behind it"
	return false
}

// fetchChain adds the chain that the server sends for a hello, unless the result has its leaf.
func (p *prober) fetchChain(ctx context.Context, o hello) (added bool, err error) {
	o.withChain = true
	h, err := p.offer(ctx, o)
	switch r := &p.Result; {
	case err != nil, len(h.chain) == 0, slices.ContainsFunc(r.Chains(), func(c [][]byte) bool { return bytes.Equal(c[0], h.chain[0]) }):
		return false, err
	case len(r.Chain) == 0:
		r.Chain = h.chain
	default:
		r.OtherChains = append(r.OtherChains, h.chain)
	}
	return true, nil
}
