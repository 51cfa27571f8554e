package links

import (
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Streaming parses the output of `nodetool netstats` (4.0 to 6.0, NetStats.java). It returns the zero Reason if the
// node is in mode NORMAL and not streaming, and otherwise why its connections must stay open. Output without a mode is
// an error.
func Streaming(netstats string) (Reason, error) {
	mode, idle := "", false
	for line := range strings.Lines(netstats) {
		line = strings.TrimSpace(line)
		if after, is := strings.CutPrefix(line, "Mode:"); is && mode == "" {
			mode = strings.TrimSpace(after)
		}
		idle = idle || line == "Not sending any streams."
	}
	switch {
	case mode == "":
		return Reason{}, fault.New(fault.Unavailable, "streams-unknown", "nodetool netstats tells no mode: %.200q", netstats).
			Do("run nodetool netstats as the agent's user and check its output")
	case mode != "NORMAL":
		return Reason{"node-not-normal", "Cassandra's mode is " + mode}, nil
	case !idle:
		return Reason{"streaming", "Cassandra streams: see `nodetool netstats`"}, nil
	}
	return Reason{}, nil
}
