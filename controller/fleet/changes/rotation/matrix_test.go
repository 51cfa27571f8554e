package rotation_test

import (
	"os"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// matrix runs the cases of a large matrix in parallel: every third one, or all for `make test-full` and `make mutants`.
type matrix struct {
	*testing.T
	cases int
}

func (m *matrix) run(name string, test func(t *testing.T)) {
	if m.cases++; m.cases%3 != 1 && !tier.IsFull() && os.Getenv("CSM_TEST_MUTANTS") == "" {
		return
	}
	m.Run(name, func(t *testing.T) {
		t.Parallel()
		test(t)
	})
}
