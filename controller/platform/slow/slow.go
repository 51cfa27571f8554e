// Package slow names the REST requests that wait for an HSM or for another CA, and so may take minutes.
//
// The controller finishes such a request even if its client has left, because it would otherwise leave half a CA, or a
// certificate that CSM never saw. The API, the forwarding between controllers and csm all read this one list.
package slow

import (
	"net/http"
	"path"
	"slices"
	"time"
)

// Limit is how long a slow request may take. It covers a signer that needs its 30 minutes both to sign and to revoke.
const Limit = 70 * time.Minute

const authority = "/v1/tenants/*/authorities"

// writes holds the paths of the slow POST requests.
var writes = []string{
	// These generate keys, or search a token for one.
	authority,
	authority + "/*:csr",
	authority + "/*:import",
	authority + "/*/issuers",
	authority + "/*/issuers/*:rekey",
	"/v1/system/authorities/system/rotations",
	"/v1/tenants/*/trustDomains/*/rotations",

	// These run for as long as a user has set.
	authority + "/*:testSigner",
	"/v1/system/tokens/*:test",
}

// Is reports whether a request is slow. urlPath may also be a path of the OpenAPI document.
func Is(method, urlPath string) bool {
	return method == http.MethodPost && slices.ContainsFunc(writes, func(pattern string) bool {
		matches, _ := path.Match(pattern, urlPath) // the patterns are valid
		return matches
	})
}
