package resttest

// Lag makes csm1 learn of a change only when it next talks to the leader, like a follower that has just restarted. change runs
// then, and may send requests.
func (q *Quorum) Lag(change func()) { q.missed.Store(&change) }

func (q *Quorum) learnMissed() {
	if change := q.missed.Swap(nil); change != nil {
		(*change)()
	}
}
