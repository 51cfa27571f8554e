package region

import "time"

// brief is the longest interruption, such as an election or a lost packet, that does not reset Record.Since.
const brief = 10 * time.Second

// Record is a region's ability and when it began. The zero Record means that the region was not observed yet.
type Record struct {
	Ability Ability
	Since   time.Time
	// Inherited means that the region already had this ability when first observed, so others may know an earlier
	// Since.
	Inherited bool

	// before is the record to restore if the latest change turns out to be brief.
	before *Record
}

// Next returns the record after observing ability a at time now.
func (r Record) Next(a Ability, now time.Time) Record {
	if r.Ability == "" {
		return Record{Ability: a, Since: now, Inherited: true}
	}
	if since := now.Add(-now.Sub(r.Since)); since.Round(0).Sub(r.Since.Round(0)).Abs() > time.Minute {
		r.Since = since // the wall clock was set meanwhile
	}
	if r.before != nil && now.Sub(r.Since) > brief {
		r.before = nil
	}
	if a == r.Ability {
		return r
	}
	if b := r.before; b != nil && b.Ability == a {
		return *b
	}
	old := r
	if r.before != nil { // one interruption may pass through several abilities
		old = *r.before
	}
	old.before = nil
	next := Record{Ability: a, Since: now, before: &old}
	if r.before != nil {
		next.Since = r.Since
	}
	return next
}

// Heard merges another controller's report that the region has had ability a for the duration lasted.
func (r Record) Heard(a Ability, lasted time.Duration, now time.Time) Record {
	// Ignore differences of up to a second, which come from the response's delay.
	if since := now.Add(-lasted); r.Inherited && a == r.Ability && since.Before(r.Since.Add(-time.Second)) {
		r.Since = since
	}
	return r
}
