package cassandra

import (
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
)

// defaultTimeouts are those of requests for one partition (Config.java).
var defaultTimeouts = map[string]time.Duration{
	"read_request_timeout":          5 * time.Second,
	"write_request_timeout":         2 * time.Second,
	"counter_write_request_timeout": 5 * time.Second,
	"cas_contention_timeout":        1800 * time.Millisecond,
}

// maxRequestTimeout bounds a timeout that was raised in order to turn it off.
const maxRequestTimeout = 2 * time.Minute

// requestTimeout returns the longest timeout of a request for one partition. Before 4.1 the keys end in _in_ms.
func requestTimeout(top *snakeyaml.Mapping) (longest time.Duration) {
	for key, timeout := range defaultTimeouts {
		text := top.Text(key, top.Text(key+"_in_ms", "")+"ms")
		if set, err := time.ParseDuration(strings.ToLower(text)); err == nil && set > 0 {
			timeout = set
		}
		longest = max(longest, timeout)
	}
	return min(longest, maxRequestTimeout)
}
