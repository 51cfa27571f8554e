package validation

import "context"

// Work counts what a verification costs.
type Work struct {
	// Signatures counts verified signatures, each up to 0.5 ms. A large CRL counts once more for each MiB.
	Signatures int
	// Paths that were validated whole.
	Paths int
	// Steps of the search from a certificate to a possible issuer.
	Steps int
	// Comparisons of a name with a name constraint.
	Comparisons int
}

// DefaultWork is more than any legitimate chain needs, and takes at most a second or two.
var DefaultWork = Work{Signatures: 2000, Paths: 500, Steps: 200_000, Comparisons: 1 << 20}

// maxVisits bounds the certificates that are looked at while distances are measured. A visit costs a hundredth of a step.
const maxVisits = 5_000_000

// meter stops a search that costs too much.
type meter struct {
	visits       int
	ctx          context.Context
	spent, limit Work
	// over names the limit that was reached.
	over string
}

func newMeter(ctx context.Context, limit Work) *meter {
	for _, p := range []struct{ limit, preset *int }{{&limit.Signatures, &DefaultWork.Signatures}, {&limit.Paths, &DefaultWork.Paths},
		{&limit.Steps, &DefaultWork.Steps}, {&limit.Comparisons, &DefaultWork.Comparisons}} {
		if *p.limit <= 0 {
			*p.limit = *p.preset
		}
	}
	return &meter{ctx: ctx, limit: limit}
}

func (m *meter) spend(spent *int, limit int, what string) bool {
	if m.over == "" && *spent >= limit {
		m.over = what
	}
	if m.over != "" {
		return false
	}
	*spent++
	return true
}

func (m *meter) signature(size int) bool {
	if m.over == "" && m.ctx.Err() != nil {
		m.over = "time"
	}
	ok := m.spend(&m.spent.Signatures, m.limit.Signatures, "signatures")
	m.spent.Signatures += size >> 20
	return ok
}
func (m *meter) path() bool  { return m.spend(&m.spent.Paths, m.limit.Paths, "paths") }
func (m *meter) step() bool  { return m.spend(&m.spent.Steps, m.limit.Steps, "steps") }
func (m *meter) visit() bool { return m.spend(&m.visits, maxVisits, "certificates of the same names") }
func (m *meter) compare() bool {
	return m.spend(&m.spent.Comparisons, m.limit.Comparisons, "comparisons of names")
}
