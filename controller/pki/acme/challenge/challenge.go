// Package challenge checks that an ACME client controls a name, by http-01 or dns-01 (RFC 8555, 8.3 and 8.4).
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

	"github.com/cassandra-security-manager/csm/internal/clip"
)

// The types of challenges.
const (
	HTTP = "http-01"
	DNS  = "dns-01"
)

// Within limits one validation. Clients wait 30 s for a response.
const Within = 15 * time.Second

// Validator holds the settings of one directory.
type Validator struct {
	// Allows reports whether http-01 may connect to an address. HTTPPort is the port of its first request.
	Allows   func(netip.Addr) bool
	HTTPPort uint16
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

// Validate makes one attempt, and returns nil if it succeeds. thumbprint is that of the account's key.
func (v Validator) Validate(ctx context.Context, kind, name, token, thumbprint string) *Failure {
	ctx, cancel := context.WithTimeout(ctx, Within)
	defer cancel()
	keyAuthorization := token + "." + thumbprint
	if kind == HTTP {
		return v.validateHTTP(ctx, name, token, keyAuthorization)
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
