// Package resource builds and parses resource names, following Google's AIP-122. A name is the path of the resource
// under /v1/, the key in the replicated state, the scope of a permission and the subject of an audit entry.
package resource

import (
	"regexp"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// DefaultTenant exists from the start.
const DefaultTenant = "default"

// Tenant returns the full name of a tenant. The functions below do the same for other resources.
func Tenant(t string) string                      { return "tenants/" + t }
func Cluster(t, c string) string                  { return Tenant(t) + "/clusters/" + c }
func Node(t, c, n string) string                  { return Cluster(t, c) + "/nodes/" + n }
func Store(node, store string) string             { return node + "/stores/" + store }
func JoinRequest(tenant, id string) string        { return Tenant(tenant) + "/requests/" + id }
func Anchor(trustDomain, sha256hex string) string { return trustDomain + "/anchors/" + sha256hex }
func TrustDomain(t, d string) string              { return Tenant(t) + "/trustDomains/" + d }
func JoinToken(cluster, id string) string {
	return cluster + "/joinTokens/" + id
}
func Authority(t, a string) string           { return Tenant(t) + "/authorities/" + a }
func Issuer(authority, id string) string     { return authority + "/issuers/" + id }
func Certificate(t, sha256hex string) string { return Tenant(t) + "/certificates/" + sha256hex }
func Import(t, source string) string         { return Tenant(t) + "/imports/" + source }
func Controller(name string) string          { return "system/controllers/" + name }
func Region(name string) string              { return "system/regions/" + name }
func Admin(name string) string               { return "system/admins/" + name }
func Backup(id string) string                { return "system/backups/" + id }
func ControllerJoinToken(id string) string   { return "system/controllerJoinTokens/" + id }

var id = regexp.MustCompile(`^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?$`)

// CheckID checks that s is a valid segment of a name: 1 to 63 characters of a-z, 0-9, dot, dash and underscore,
// beginning and ending with a letter or digit.
func CheckID(what, s string) error {
	if !id.MatchString(s) {
		return fault.New(fault.Invalid, "bad-name", "%s %.80q is not a valid name", what, s).
			Do("use 1 to 63 lower-case letters, digits, '.', '-' or '_', beginning and ending with a letter or digit")
	}
	return nil
}

// Segment returns what follows collection in a name: Segment("tenants/a/clusters/b", "clusters") = "b"; empty if absent.
func Segment(name, collection string) string {
	for name != "" {
		kind, rest, _ := strings.Cut(name, "/")
		id, rest, _ := strings.Cut(rest, "/")
		if kind == collection {
			return id
		}
		name = rest
	}
	return ""
}

// Last is the last segment of a name.
func Last(name string) string { return name[strings.LastIndexByte(name, '/')+1:] }

// Short returns the short name of a node or cluster: "prod-eu/n7", "prod-eu".
func Short(name string) string {
	c := Segment(name, "clusters")
	if n := Segment(name, "nodes"); n != "" {
		return c + "/" + n
	}
	return c
}

// Parent returns the name without its last collection and id, or "" for a top-level resource.
func Parent(name string) string {
	if strings.Count(name, "/") < 3 {
		return ""
	}
	name = name[:strings.LastIndexByte(name, '/')]
	return name[:strings.LastIndexByte(name, '/')]
}

// ActorName shortens an actor's SPIFFE ID for display.
func ActorName(actor string) string {
	if strings.HasPrefix(actor, "spiffe://") {
		parts := strings.SplitN(actor, "/", 5)
		return strings.Join(parts[3:], "/")
	}
	return actor
}
