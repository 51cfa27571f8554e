package ring

// HintFor names a member that keeps hints for a node that isWanted accepts, and that node. It reads the answers since a request,
// and returns empty names if there is none.
func (h RingHealth) HintFor(isWanted func(node string) bool, since uint64) (keeper, node string) {
	nodes := map[string]string{}
	for _, m := range h.Members {
		if isWanted(m.Node) {
			nodes[m.HostID] = m.Node
		}
	}

	for _, m := range h.Members {
		for _, id := range m.hints.GetHostIds() {
			if node := nodes[hostIDText(id)]; node != "" && m.HealthSeq >= since {
				return m.Node, node
			}
		}
	}
	return "", ""
}

// maxHintedHosts is the protocol's limit.
const maxHintedHosts = 16

// HintsCut names a member that keeps hints for more nodes than its answer since a request can list, or returns "".
func (h RingHealth) HintsCut(since uint64) (keeper string) {
	for _, m := range h.Members {
		if len(m.hints.GetHostIds()) >= maxHintedHosts && m.HealthSeq >= since {
			return m.Node
		}
	}
	return ""
}

// HintsUnseen names a member that has reported without being able to list its hints, and says why.
func (h RingHealth) HintsUnseen() (node, why string) {
	for _, m := range h.Members {
		switch {
		case m.Seen.IsZero():
		case m.hints == nil:
			return m.Node, "its agent has not listed them"
		case m.hints.Unseen != "":
			return m.Node, m.hints.Unseen
		}
	}
	return "", ""
}
