package certificate

import (
	"net/url"
	"strings"
)

// HiddenFromJava says why Java reads none of the alternative names of a certificate that carries this URI, its DNS names and addresses included; empty when it
// reads them. sun.security.x509 gives up the whole extension at a URI that java.net.URI (RFC 2396) does not parse, and the certificate then fits no host.
// package test/interop/stores compares this with a real JVM.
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
