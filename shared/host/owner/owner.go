// Package owner keeps a command run as root from writing into a service's folder. The service's user could not read the
// files that root creates there, and the service would fail at its next start.
package owner

import (
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Check returns a fault with reason "wrong-user" if the process runs as root and dir belongs to another user. If dir
// does not exist, it checks the nearest existing parent.
func Check(dir string) error {
	name, foreign := ownerOf(dir)
	if !foreign {
		return nil
	}
	return fault.New(fault.Refused, "wrong-user", "%s belongs to the user %s: what root writes there, the service could not read",
		dir, name).
		Do("run the same command as that user: runuser -u %s -- …", name)
}
