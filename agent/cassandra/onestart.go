package cassandra

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// unrepeatable holds the options that no restart may have, with the reason (StorageService.prepareForReplacement, tcm.Startup).
var unrepeatable = []struct{ name, effect string }{
	{"cassandra.replace_address", "refuses to start again"},
	{"cassandra.unsafe_boot_with_clustermetadata", "resets the cluster's metadata at each start"},
}

// cassandraService matches a systemd unit of Cassandra in /proc/PID/cgroup.
var cassandraService = regexp.MustCompile(`(?m)cassandra[^/\n]*\.service$`)

// oneStartOption matches an option that an operator gives for a single start (CassandraRelevantProperties). Repeating it stops the
// node, turns a safety check off, or loses writes.
var oneStartOption = regexp.MustCompile(`-Dcassandra\.(?:` + strings.Join([]string{
	"replace_address", "replace_address_first_boot", "allow_unsafe_replace", "allow_unsafe_join", "reset_bootstrap_progress",
	"override_decommission", "ignore_dc", "ignore_rack", "load_ring_state", "replayList", `commitlog\.ignorereplayerrors`,
	"unsafe_boot_with_clustermetadata",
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

	for _, o := range unrepeatable {
		if lastValue(r.args, "-D"+o.name) == "" {
			continue
		}

		option, problem := "-D"+o.name+"=", fmt.Sprintf("has the option %s, with which Cassandra %s", o.name, o.effect)
		for _, path := range append(r.inst.OptionFiles(), r.inst.EnvFile()) {
			text, _ := readBounded(path) // an unreadable file shows no option
			if strings.Contains(comment.ReplaceAllString(string(text), ""), option) {
				l.NoRestart = path + " " + problem + "; remove it"
			}
		}
		if source := r.startedBy(option); source != "" {
			l.OnlyRelaunch = source + " " + problem + "; remove it there, and restart Cassandra yourself once"
		}
	}

	if l.OnlyRelaunch != "" && r.runsInUnit() { // even CSM's own hook then asks systemd
		l.NoRestart = cmp.Or(l.NoRestart, l.OnlyRelaunch)
	}
}

// startedBy names the variable or the command that has given the process an option. It returns "" for an option from Cassandra's files.
func (r *reader) startedBy(option string) string {
	if r.inst.Process.PID == 0 {
		return ""
	}

	for _, entry := range r.inst.Table.Process(r.inst.Process.PID).Environment() {
		name, value, _ := strings.Cut(entry, "=")
		if name == "JVM_OPTS" { // the scripts append the options of the files, and jvm-server.options begins with -ea
			value, _, _ = strings.Cut(" "+value+" ", " -ea ")
		}
		if strings.Contains(value, option) {
			return fmt.Sprintf("the variable %.64s of Cassandra's environment", name)
		}
	}

	// bin/cassandra puts its own arguments after the class path.
	at := slices.Index(r.args, "-cp")
	if at >= 0 && slices.ContainsFunc(r.args[at:], func(arg string) bool { return strings.HasPrefix(arg, option) }) {
		return "the command that started Cassandra"
	}
	return ""
}

func (r *reader) runsInUnit() bool {
	p := r.inst.Table.Process(r.inst.Process.PID)
	return cassandraService.MatchString(p.Read("cgroup")) || lastValue(p.Environment(), "SYSTEMD_EXEC_PID") == strconv.Itoa(p.PID)
}
