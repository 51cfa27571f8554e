package proxies

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/pires/go-proxyproto"
)

// headerWithin bounds the wait for a PROXY header.
const headerWithin = 10 * time.Second

// Port holds the trusted proxies of one port.
type Port struct {
	mechanism string
	trusted   []netip.Prefix
}

func (p Port) trusts(addr netip.Addr) bool {
	return slices.ContainsFunc(p.trusted, func(prefix netip.Prefix) bool { return prefix.Contains(addr) })
}

// Listener requires a PROXY header, version 1 or 2, from trusted senders if the port is so configured. It does not
// touch the connections of other senders.
func (p Port) Listener(l net.Listener) net.Listener {
	if p.mechanism != proxyProtocol {
		return l
	}
	return &proxyproto.Listener{Listener: l, ReadHeaderTimeout: headerWithin,
		ConnPolicy: func(c proxyproto.ConnPolicyOptions) (proxyproto.Policy, error) {
			if p.trusts(parseAddress(c.Upstream.String())) {
				return proxyproto.REQUIRE, nil
			}
			return proxyproto.SKIP, nil
		}}
}

// Handler sets RemoteAddr from X-Forwarded-For if the port is so configured. It must be the outermost handler: a request
// that is forwarded to another controller then carries the client's address, and its header is not read a second time.
func (p Port) Handler(next http.Handler) http.Handler {
	if p.mechanism != forwardedFor {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if sender := parseAddress(r.RemoteAddr); p.trusts(sender) {
			r = r.WithContext(r.Context())
			r.RemoteAddr = netip.AddrPortFrom(p.client(sender, r.Header.Values("X-Forwarded-For")), 0).String()
		}
		next.ServeHTTP(w, r)
	})
}

// client returns the last address that is not a trusted proxy. Each proxy appends its peer, so the client wrote all before it.
func (p Port) client(sender netip.Addr, headers []string) netip.Addr {
	for _, hop := range slices.Backward(strings.Split(strings.Join(headers, ","), ",")) {
		addr := parseAddress(strings.TrimSpace(hop))
		if !addr.IsValid() || !p.trusts(sender) {
			break
		}
		sender = addr
	}
	return sender
}

// parseAddress accepts an IP address with or without a port. It returns the zero Addr for any other text.
func parseAddress(text string) netip.Addr {
	if host, _, err := net.SplitHostPort(text); err == nil {
		text = host
	}
	addr, _ := netip.ParseAddr(strings.Trim(text, "[]"))
	return addr.Unmap().WithZone("")
}
