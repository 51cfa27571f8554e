package certificate

import (
	"net/url"
	"strings"
)

// HiddenFromJava returns the reason why Java cannot parse a URI in a certificate, or "" if it can. If java.net.URI (RFC
// 2396) rejects one URI, sun.security.x509 drops all subject alternative names, and the certificate then matches no
// host. Package test/interop/stores compares this function with a real JVM.
func HiddenFromJava(uri string) string {
	if i := strings.IndexAny(uri, " \"<>\\^`{|}"); i >= 0 {
		return "it holds " + uri[i:i+1] + ", which must be percent-encoded"
	}
	u, err := url.Parse(uri)
	if err != nil {
		return "it cannot be parsed"
	}
	path, _, _ := strings.Cut(strings.TrimPrefix(uri, u.Scheme+":"), "?")
	path, _, _ = strings.Cut(path, "#")
	if u.Host != "" {
		path = strings.TrimPrefix(path, "//")
		if slash := strings.IndexByte(path, '/'); slash >= 0 {
			path = path[slash:]
		} else {
			path = ""
		}
	}
	if u.Opaque == "" && strings.ContainsAny(path, "[]") {
		return "its path holds a bracket, which must be percent-encoded"
	}
	if strings.HasSuffix(u.Hostname(), ".") {
		return "its host ends in a dot"
	}
	return ""
}
