// Package challenge checks that an ACME client controls a name, by http-01, dns-01 or tls-alpn-01 (RFC 8555, 8 and RFC 8737).
//
// It connects only to allowed addresses, and checks the address of every connection, also after a redirect. A failure
// never quotes what a server answered, because the client may have no other way to read it.
package challenge

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// The types of challenges.
const (
	HTTP = "http-01"
	DNS  = "dns-01"
	ALPN = "tls-alpn-01"
)

// Within limits one validation. Clients wait 30 s for a response.
const Within = 15 * time.Second

// Pauses lie between the attempts of one validation (RFC 8555, 8.2). Traefik, for one, asks before it serves the answer.
var Pauses = []time.Duration{time.Second / 2, time.Second, 2 * time.Second, 4 * time.Second}

// Validator holds the settings of one directory.
type Validator struct {
	// Allows reports whether a challenge may connect to an address.
	Allows func(netip.Addr) bool
	// HTTPPort is the port of the first request of http-01, and TLSPort that of tls-alpn-01.
	HTTPPort, TLSPort uint16
	// Resolver is a DNS server. The zero value means the machine's.
	Resolver netip.AddrPort
}

// Failure says why a name was not validated.
type Failure struct {
	// Type is an error type of RFC 8555, 6.7.
	Type, Detail string
}

func (f *Failure) Error() string { return f.Detail }

// fail keeps the detail short and printable, because parts of it come from the client's servers.
func fail(kind, format string, args ...any) *Failure {
	detail := strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, fmt.Sprintf(format, args...))
	return &Failure{kind, clip.Bytes(detail, 1000)}
}

// Validate returns nil as soon as an attempt succeeds, or else the last failure. thumbprint is that of the account's key.
func (v Validator) Validate(ctx context.Context, kind, name, token, thumbprint string) *Failure {
	ctx, cancel := context.WithTimeout(ctx, Within)
	defer cancel()
	for tried := 0; ; tried++ {
		failure := v.attempt(ctx, kind, name, token, token+"."+thumbprint)
		if failure == nil || tried == len(Pauses) {
			return failure
		}
		select {
		case <-ctx.Done():
			return failure
		case <-time.After(Pauses[tried]):
		}
	}
}

func (v Validator) attempt(ctx context.Context, kind, name, token, keyAuthorization string) *Failure {
	switch kind {
	case HTTP:
		return v.validateHTTP(ctx, name, token, keyAuthorization)
	case ALPN:
		return v.validateALPN(ctx, name, keyAuthorization)
	}
	return v.validateDNS(ctx, strings.TrimPrefix(name, "*."), keyAuthorization)
}

func (v Validator) validateDNS(ctx context.Context, domain, keyAuthorization string) *Failure {
	name := "_acme-challenge." + domain
	records, err := v.resolver().LookupTXT(ctx, name+".")
	if err != nil {
		return lookupFailure("the TXT record "+name, err)
	}
	sum := sha256.Sum256([]byte(keyAuthorization))
	if !slices.Contains(records, base64.RawURLEncoding.EncodeToString(sum[:])) {
		return fail("unauthorized", "no TXT record of %s has the expected value; wait until the DNS serves it, then order again", name)
	}
	return nil
}

func (v Validator) resolver() *net.Resolver {
	if !v.Resolver.IsValid() {
		return net.DefaultResolver
	}
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, v.Resolver.String())
	}}
}

// lookupFailure leaves out the server that Go names, which is not the one that a directory's resolver stands for.
func lookupFailure(what string, err error) *Failure {
	why := err.Error()
	if e, ok := errors.AsType[*net.DNSError](err); ok {
		why = e.Err
	}
	return fail("dns", "the controller cannot look up %s: %s", what, why)
}
