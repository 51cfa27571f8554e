package ring

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
)

// Weighed.Holds leaves out repairs, because a reload leaves their connections and streams open.
func (w Work) isRepair() bool { return w.Kind == "repair" || older.IsRepairStream(w.Detail) }

// mayInvolve reports whether a repair that another member reports can have a part on this address.
func (w Work) mayInvolve(address string) bool {
	if older.IsRepairStream(w.Detail) { // each end reports it
		return false
	}
	if len(w.participants) == 0 || address == "" { // it cannot be ruled out
		return true
	}
	return slices.Contains(w.participants, address)
}

func withoutRepairs(works []Work) []Work {
	return slices.DeleteFunc(slices.Clone(works), Work.isRepair)
}

// RepairWith describes a repair that a restart of the node would end, or returns "". It reads the answers since a request.
func (h RingHealth) RepairWith(node string, since uint64) string {
	at := slices.IndexFunc(h.Members, func(m MemberHealth) bool { return m.Node == node })
	if at < 0 {
		return ""
	}

	for _, m := range h.Members {
		if m.HealthSeq < since {
			continue
		}

		for _, w := range m.Works {
			isInvolved := m.Node == node || w.mayInvolve(h.Members[at].Address)
			if w.isRepair() && isInvolved {
				return fmt.Sprintf("%s reports %s", m.displayName(), describeWorks([]Work{w}))
			}
		}
	}
	return ""
}
