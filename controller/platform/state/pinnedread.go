package state

// Querier reads the pinned state. It must not be used during Write or after Release.
func (p *Pinned) Querier() Querier { return p.n.session }
