package node

import (
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// instance is what the main loop saw at its last look at Cassandra. Node.inspect fills it, and the loop's parts read it.
type instance struct {
	*shared
	installer *install.Installer

	inst      *cassandra.Instance
	instErr   error
	instJVM   *cassandra.JVM // the description that inst was read with
	presence  cassandra.Presence
	stores    []*agentv1.StoreFacts
	passwords []*agentv1.Finding    // stores whose password change is not finished
	deletions []*agentv1.Finding    // stores that another program keeps deleting
	births    map[string]time.Time  // hex leaf -> notBefore
	certified map[string]cachedLeaf // by store
	outcomes  uint32                // moves reported since the start
}

// maxBirths bounds the cache of notBefore, which must have room for the leaves of all stores.
const maxBirths = 64

// facts returns the installer's facts about a store, stamped with their age. It also caches the leaf's notBefore.
func (in *instance) facts(s *cassandra.Store) *agentv1.StoreFacts {
	f := in.installer.Facts(install.Site{Instance: in.inst, Store: s})
	f.Age = in.age()
	if len(f.LeafSha256) > 0 {
		if _, known := in.births[string(f.LeafSha256)]; !known {
			if c, err := install.Certificate(s); err == nil && c.Leaf != nil {
				if len(in.births) >= maxBirths {
					clear(in.births)
				}
				in.births[string(f.LeafSha256)] = c.Leaf.NotBefore
			}
		}
	}
	return f
}

// age orders facts: those read before a move's report are older than the report's.
func (in *instance) age() uint64 { return in.folder.Counter()<<32 | uint64(in.outcomes) }

func (in *instance) storesNow() []*cassandra.Store {
	if in.inst == nil {
		return nil
	}
	return in.inst.Stores
}

func (in *instance) site(s *cassandra.Store) install.Site {
	return install.Site{Instance: in.inst, Store: s}
}

func (in *instance) factsOf(store string) *agentv1.StoreFacts {
	for _, f := range in.stores {
		if f.Store == store {
			return f
		}
	}
	return &agentv1.StoreFacts{Store: store}
}
