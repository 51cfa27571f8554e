package access

import "github.com/cassandra-security-manager/csm/shared/fault"

// Role is the system-wide role of a certificate holder, as `csm-controller admin add` and whoami name it. It only
// summarises the holder's bindings; no decision depends on it.
type Role string

// The roles that a holder can be created with. None leaves the holder's rights to `csm access grant`.
const (
	Administrator Role = "admin"
	Viewer        Role = "viewer"
	None          Role = "none"
)

// ParseRole reads the name of a role.
func ParseRole(s string) (Role, error) {
	if r := Role(s); r == Administrator || r == Viewer || r == None {
		return r, nil
	}
	return "", fault.New(fault.Invalid, "bad-role", "there is no role %.40q", s).Do("use admin or viewer")
}

func (r Role) noun() string {
	switch r {
	case Administrator:
		return "administrator"
	case None:
		return "certificate holder"
	}
	return string(r)
}
