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

// Renew is the permission to exchange the own certificate for a newer one of the same key.
const Renew = "self:renew"

// reads are the verbs that change nothing. Dry runs of changes are not among them: their answers tell what only a person who may make the
// change needs to know.
var reads = []string{"get", "list", "watch", "listClients", "checkHealth", "checkReadiness"}

// closed are the collections that a viewer does not read: they are the ways into the system and out of it.
var closed = []string{"joinTokens", "controllerJoinTokens", "backups"}

// Renews says whether certificates of this role can be renewed by who holds them. An administrator's cannot: a stolen key ends with its
// certificate.
func (r Role) Renews() bool { return r == Viewer }

// Permissions is the role in words, for whoami.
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

// may decides.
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

// within says whether a name is one of these collections or lies in one. Names alternate: collection, id, collection, …; a node may be
// called "backups".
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
