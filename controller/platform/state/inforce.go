package state

import "context"

// InForce says whether a migration or alteration is in force in the state that q reads. It is for decisions that Apply and readers share:
// while releases are mixed, every controller decides by the rules of the oldest.
func InForce(ctx context.Context, q Querier, number int) (bool, error) {
	in, err := readForce(ctx, q)
	return in.has(number), err
}
