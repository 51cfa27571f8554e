package resttest_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

// Hundreds of tests start a World each.
func BenchmarkNew(b *testing.B) {
	for b.Loop() {
		resttest.New(b, nil)
	}
}
