package access

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Role says what a person may do.
type Role string

// The roles. An Administrator may do everything. A Viewer reads what monitoring needs and changes nothing.
const (
	Administrator Role = "admin"
	Viewer        Role = "viewer"
)

// ParseRole reads the name of a role.
func ParseRole(s string) (Role, error) {
	if r := Role(s); r == Administrator || r == Viewer {
		return r, nil
	}
	return "", fault.New(fault.Invalid, "bad-role", "there is no role %.40q", s).Do("use admin or viewer")
}

func (r Role) noun() string {
	if r == Administrator {
		return "administrator"
	}
	return string(r)
}

// Renew is the permission to exchange one's own certificate for a newer one with the same key.
const Renew = "self:renew"

// reads lists the read-only verbs. Dry runs are not included, because their results reveal details that only a person
// who may make the change needs.
var reads = []string{"get", "list", "watch", "listClients", "checkHealth", "checkReadiness"}

// closed lists the collections that a viewer cannot read, because they give access to the system or its data.
var closed = []string{"joinTokens", "controllerJoinTokens", "backups"}

// Renews reports whether holders of this role can renew their own certificates. Administrators cannot, so that a stolen
// key stops working when its certificate expires.
func (r Role) Renews() bool { return r == Viewer }

// Permissions describes the role's permissions for whoami.
func (r Role) Permissions() []string {
	if r == Administrator {
		return []string{"*:* on *"}
	}
	var out []string
	for _, v := range reads {
		out = append(out, "*:"+v+" on * except "+strings.Join(closed, ", "))
	}
	return append(out, Renew+" on whoami")
}

// may reports whether the role has perm on the named resource.
func (r Role) may(perm, name string) bool {
	if perm == Renew {
		return r.Renews()
	}
	if r == Administrator {
		return true
	}
	_, verb, _ := strings.Cut(perm, ":")
	return r == Viewer && slices.Contains(reads, verb) && !within(name, closed)
}

// within reports whether name is one of the collections or is inside one. Segments alternate between collection and ID.
// Only collections are compared, because a node may be called "backups".
func within(name string, collections []string) bool {
	parts := strings.Split(strings.TrimPrefix(name, "system/"), "/")
	for i := 0; i < len(parts); i += 2 {
		if slices.Contains(collections, parts[i]) {
			return true
		}
	}
	return false
}

// refusal is nil when the role allows it.
func (r Role) refusal(person, perm, name string) error {
	switch {
	case r.may(perm, name):
		return nil
	case perm == Renew:
		return fault.New(fault.Refused, "not-renewable", "certificates of the role %s are not renewed over the network", r).
			Do("make a new one on a controller: `csm-controller admin add %s --out FILE`", person)
	}
	return fault.New(fault.Refused, "not-allowed", "%q has the role %s, which lacks the permission %s on %s", person, r, perm, name).
		Do("ask an administrator to do it; the role that may is granted on a controller: `csm-controller admin add NAME --role admin`")
}
