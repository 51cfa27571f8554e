package region

import "time"

// brief is how long a region may be without an ability for it to have had it all along: an election, a lost packet.
const brief = 10 * time.Second

// Record is what is remembered of a region. The zero Record knows nothing.
type Record struct {
	Ability Ability
	Since   time.Time
	// Inherited says that the region was like this when this controller first looked: others may know since when.
	Inherited bool

	// before is what the region could do before a change that may turn out to be brief.
	before *Record
}

// Next is the record after another look.
func (r Record) Next(a Ability, now time.Time) Record {
	if r.Ability == "" {
		return Record{Ability: a, Since: now, Inherited: true}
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
	if r.before != nil { // one disturbance may have several faces
		old = *r.before
	}
	old.before = nil
	next := Record{Ability: a, Since: now, before: &old}
	if r.before != nil {
		next.Since = r.Since
	}
	return next
}

// Heard takes in how long another controller has seen the region with an ability.
func (r Record) Heard(a Ability, lasted time.Duration, now time.Time) Record {
	// A second's difference is only the time that the answer took.
	if since := now.Add(-lasted); r.Inherited && a == r.Ability && since.Before(r.Since.Add(-time.Second)) {
		r.Since = since
	}
	return r
}
