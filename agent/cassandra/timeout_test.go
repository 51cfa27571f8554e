package cassandra_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

func TestTheRequestTimeoutIsTheLongestForOnePartition(t *testing.T) {
	for yaml, want := range map[string]time.Duration{
		"":                                 5 * time.Second,
		"write_request_timeout: 20s":       20 * time.Second,
		"read_request_timeout_in_ms: 7000": 7 * time.Second,
		"range_request_timeout: 60s":       5 * time.Second,
		"read_request_timeout: soon":       5 * time.Second,
		"read_request_timeout: 24h":        2 * time.Minute,

		"read_request_timeout: 500ms\ncounter_write_request_timeout: 1s": 2 * time.Second,
	} {
		i, err := cassandra.Options{}.Parse(filepath.Join(t.TempDir(), "cassandra.yaml"), []byte("listen_address: 127.0.0.1\n"+yaml))
		if err != nil {
			t.Fatalf("%q: %v", yaml, err)
		}
		if i.RequestTimeout != want {
			t.Errorf("%q: got %s, want %s", yaml, i.RequestTimeout, want)
		}
	}
}
