package cassandra

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// replaceOption makes Cassandra refuse a second start (StorageService.prepareForReplacement).
const replaceOption = "-Dcassandra.replace_address="

// oneStartOption matches an option that an operator gives for a single start (CassandraRelevantProperties). Repeating it stops the
// node, turns a safety check off, or loses writes.
var oneStartOption = regexp.MustCompile(`-Dcassandra\.(?:` + strings.Join([]string{
	"replace_address", "replace_address_first_boot", "allow_unsafe_replace", "allow_unsafe_join", "reset_bootstrap_progress",
	"override_decommission", "ignore_dc", "ignore_rack", "load_ring_state", "replayList", `commitlog\.ignorereplayerrors`,
}, "|") + `)=\S*|-Dcassandra\.start_native_transport=false\b`)

// WithoutOneStartOptions returns a text without the options that are meant for a single start of Cassandra.
func WithoutOneStartOptions(text string) string { return oneStartOption.ReplaceAllString(text, "") }

// outsideRingOptions keep a node out of the ring until `nodetool join`. A coordinator without data has them for good.
var outsideRingOptions = []string{"-Dcassandra.join_ring=false", "-Dcassandra.write_survey=true"}

// oneStartOptions notes the options of the running Cassandra that a restart cannot simply leave out.
func (r *reader) oneStartOptions() {
	l := &r.inst.Launch
	for _, arg := range r.args {
		if slices.Contains(outsideRingOptions, arg) {
			l.OutsideRing = arg
		}
	}

	if lastValue(r.args, strings.TrimSuffix(replaceOption, "=")) == "" {
		return
	}
	for _, path := range append(r.inst.OptionFiles(), r.inst.EnvFile()) {
		text, _ := readBounded(path) // an unreadable file shows no option
		if strings.Contains(comment.ReplaceAllString(string(text), ""), replaceOption) {
			l.NoRestart = fmt.Sprintf("%s has the option cassandra.replace_address, with which Cassandra refuses to start again; remove it", path)
		}
	}
}
