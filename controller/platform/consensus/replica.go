package consensus

import (
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Removed returns an error if this controller was removed from the system. It learns that from its own state, or from the
// others refusing its certificate.
func (n *Node) Removed() error {
	if f := n.excluded.Load(); f != nil {
		return f
	}
	if n.dir.isRemoved(n.cfg.Identity.Key) {
		return fault.New(fault.Unavailable, "shut-out", "%s was removed from the system", n.cfg.Name).
			Do("ask another controller, and stop this one")
	}
	return nil
}

func (d *directory) isRemoved(key [32]byte) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.removed[key]
}

// StateAge returns an upper bound on the time since the state was current. Unlike Age, it works without a leader: the
// state was current at its last command, and a sole voter is always current.
func (n *Node) StateAge() time.Duration {
	age := n.Age()
	switch {
	case age < time.Minute:
		return age
	case n.alone():
		return 0
	}
	return min(age, n.cfg.Clock.Now().Sub(n.store.Now()).Abs())
}
