package state

import "context"

// InForce reports whether a migration or alteration is in force in the state that q reads. Use it in logic that Apply
// and readers share. While releases are mixed, every controller follows the rules of the oldest.
func InForce(ctx context.Context, q Querier, number int) (bool, error) {
	in, err := readForce(ctx, q)
	return in.has(number), err
}
