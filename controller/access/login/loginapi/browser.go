package loginapi

import (
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// With the prefix __Host-, browsers accept a cookie only from this very host, over HTTPS.
const (
	AccessCookie  = "__Host-csm-access"
	RefreshCookie = "__Host-csm-refresh"
)

// HeaderCSRF must be set, to any value, on requests that change something with a cookie. A page of another origin
// cannot set it, because the API allows no cross-origin requests.
const HeaderCSRF = "CSM-CSRF"

// cookies returns the cookies for two tokens. They last until the browser closes. Empty tokens delete them.
func cookies(access, refresh string) []http.Cookie {
	out := []http.Cookie{{Name: AccessCookie, Value: access}, {Name: RefreshCookie, Value: refresh}}
	for i := range out {
		c := &out[i]
		c.Path, c.HttpOnly, c.Secure, c.SameSite = "/", true, true, http.SameSiteStrictMode
		if c.Value == "" {
			c.MaxAge = -1
		}
	}
	return out
}

func cookieValue(r *http.Request, name string) string {
	if c, err := r.Cookie(name); err == nil {
		return c.Value
	}
	return ""
}

// originOf returns the address at which the browser opened CSM. It differs from Host only behind a proxy.
func originOf(r *http.Request, urls []string) string {
	if origin := r.Header.Get("Origin"); slices.Contains(urls, origin) {
		return origin
	}
	return "https://" + strings.TrimSuffix(strings.ToLower(r.Host), ":443")
}

// checkCSRF refuses a change or a WebSocket that a page of another origin has caused. SameSite cookies are not enough,
// because other ports and sibling domains count as the same site.
func checkCSRF(r *http.Request, urls []string) error {
	websocket := r.Header.Get("Upgrade") != "" || r.Method == http.MethodConnect
	if !websocket && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
		return nil
	}
	origin, site := r.Header.Get("Origin"), r.Header.Get("Sec-Fetch-Site")
	sameOrigin := site == "same-origin" || site == "" && origin == originOf(r, urls)
	notFromAPage := origin == "" && site == "" && !websocket
	if !sameOrigin && !notFromAPage {
		return fault.New(fault.Refused, "cross-origin",
			"a page at %.200q cannot use the session cookie of %s", origin, originOf(r, urls)).
			Do("open CSM's own pages; behind a proxy, list its address in login.urls")
	}
	if !websocket && r.Header.Get(HeaderCSRF) == "" {
		return fault.New(fault.Refused, "no-csrf-header", "a change with a session cookie needs the header %s", HeaderCSRF).
			Do("send %s: 1, or use a bearer token", HeaderCSRF)
	}
	return nil
}

// ClientOf describes the sender of a request. browser says that its tokens go into cookies.
func ClientOf(r *http.Request, browser bool) login.Client {
	address, _, _ := net.SplitHostPort(r.RemoteAddr)
	return login.Client{Address: address, UserAgent: r.UserAgent(), Browser: browser}
}

// Redirect ends a browser's login through an identity provider. It sets the cookies and sends the browser to next, a
// path on this host, or to the page that asks for the second factor.
func Redirect(w http.ResponseWriter, r *http.Request, res login.Result, next string) {
	if u, err := url.Parse(next); err != nil || u.Host != "" || !strings.HasPrefix(next, "/") ||
		strings.HasPrefix(next, "//") ||
		strings.Contains(next, `\`) {
		next = "/"
	}
	if res.MFAToken != "" { // browsers send a fragment to no server
		next = "/login#mfa=" + res.MFAToken + "&methods=" + strings.Join(res.MFAMethods, ",") + "&next=" + url.QueryEscape(next)
	} else {
		for _, c := range cookies(res.AccessToken, res.RefreshToken) {
			http.SetCookie(w, &c)
		}
	}
	http.Redirect(w, r, next, http.StatusSeeOther)
}

// HTTP gives a handler its request when it is embedded in the handler's input.
type HTTP struct{ request *http.Request }

// Resolve implements huma.Resolver.
func (h *HTTP) Resolve(ctx huma.Context) []error {
	h.request, _ = humachi.Unwrap(ctx)
	return nil
}
