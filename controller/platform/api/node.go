package api

import "time"

// WorstStore returns the worst state and the earliest expiry among the node's stores.
func (n Node) WorstStore() (state string, until time.Time) {
	order := map[string]int{"failed": 9, "contested": 8, "rolled-back": 7, "moving": 6, "foreign": 5, "absent": 4,
		"installed-unproven": 3, "proven": 1}
	for _, st := range n.Stores {
		if state == "" || order[st.State] > order[state] {
			state = st.State
		}
		if !st.NotAfter.IsZero() && (until.IsZero() || st.NotAfter.Before(until)) {
			until = st.NotAfter
		}
	}
	return state, until
}
