//go:build !linux

package links

import (
	"errors"
	"net/netip"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// FindListener works only on Linux.
func FindListener(netip.Addr, uint16) (*Listener, error) { return nil, errors.ErrUnsupported }

// Kernel returns a table whose methods all fail. Connections can be listed only on Linux.
func Kernel() Table { return kernel{} }

type kernel struct{}

// Links implements Table.
func (kernel) Links(Port) ([]Link, error) {
	return nil, fault.New(fault.Unavailable, "links-unread", "connections of other processes can only be listed on Linux").
		Do("links on old certificates go when Cassandra is restarted")
}

// Cuttable implements Table.
func (kernel) Cuttable() error { return ErrUncuttable("it is not Linux") }

// Cut implements Table.
func (kernel) Cut(Link) error { return ErrUncuttable("it is not Linux") }
