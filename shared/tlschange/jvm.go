package tlschange

import (
	"slices"
	"strconv"
	"strings"
)

// EnvFile is the script beside cassandra.yaml from which bin/cassandra takes the JVM's options. It is also the Section of their KeyChanges.
const EnvFile = "cassandra-env.sh"

// NamedGroups makes Netty's BoringSSL prefer the hybrid group. Classical clients and Java's own TLS need the others.
const NamedGroups = "-Djdk.tls.namedGroups=X25519MLKEM768,x25519,secp256r1,secp384r1,secp521r1"

// The options csm.* have no effect. They show which lines a running JVM was started with.
const (
	postQuantumMark = "-Dcsm.post-quantum=on"
	jmxMark         = "-Dcsm.jmx=on"
	// movedPort keeps the port that was remote, for the way back.
	movedPort  = "-Dcsm.jmx.moved="
	remotePort = "-Dcassandra.jmx.remote.port="
	localPort  = "-Dcassandra.jmx.local.port="
	jmxLogin   = "-Dcom.sun.management.jmxremote.authenticate="
)

// EnvLines are the lines at the end of EnvFile, by protection. Agents compare them whole, so they must not change.
var EnvLines = map[string]string{
	PostQuantum: `JVM_OPTS="$JVM_OPTS ` + NamedGroups + " " + postQuantumMark + `"`,
	JMXClosed: `case "${JVM_OPTS##*` + jmxLogin + `}" in [Tt][Rr][Uu][Ee]*) ;; *) JVM_OPTS=$(printf '%s\n' "$JVM_OPTS" | sed 's/` +
		remotePort + `\([0-9]*\)/` + localPort + `\1 ` + movedPort + `\1/g') ;; esac; JVM_OPTS="$JVM_OPTS ` + jmxMark + `"`,
}

// JVM says which of EnvLines a node has.
type JVM struct {
	// GuardJMX binds JMX to loopback unless it asks for a login.
	GuardJMX    bool `json:"guardJmx,omitempty"`
	PostQuantum bool `json:"postQuantum,omitempty"`
}

// JVMOfScript reads the content of EnvFile. The line for JMX does not count if a later one can open JMX again.
func JVMOfScript(script string) (j JVM) {
	for line := range strings.SplitSeq(script, "\n") {
		switch {
		case line == EnvLines[JMXClosed]:
			j.GuardJMX = true
		case line == EnvLines[PostQuantum]:
			j.PostQuantum = true
		case strings.HasPrefix(strings.TrimSpace(line), "#"):
		case strings.Contains(line, remotePort), strings.Contains(line, jmxLogin+"false"):
			j.GuardJMX = false
		}
	}
	return j
}

// JVMOfArgs reads a command line. The line for JMX does not count if JMX is open in spite of it.
func JVMOfArgs(args []string) JVM {
	isOpen := !hasJMXLogin(args) && slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, remotePort) })
	return JVM{slices.Contains(args, jmxMark) && !isOpen, slices.Contains(args, postQuantumMark)}
}

func hasJMXLogin(args []string) (login bool) {
	for _, arg := range args {
		if value, found := strings.CutPrefix(arg, jmxLogin); found {
			login = strings.EqualFold(value, "true")
		}
	}
	return login
}

// IsIn reports whether the content of EnvFile has exactly these lines, each in a place where it works.
func (j JVM) IsIn(script string) bool {
	return JVMOfScript(script) == j && (j.GuardJMX || !slices.Contains(strings.Split(script, "\n"), EnvLines[JMXClosed]))
}

// Script returns the content of EnvFile with exactly these lines.
func (j JVM) Script(script string) string {
	var out strings.Builder
	for line := range strings.Lines(script) {
		if JVMOfScript(line) == (JVM{}) {
			out.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}

	for _, c := range (JVM{}).changesTo(j) {
		out.WriteString(EnvLines[c.Key] + "\n")
	}
	return out.String()
}

// Args returns a JVM's command line as these lines would make it, for a restart without bin/cassandra.
func (j JVM) Args(args []string) []string {
	was, login := JVMOfArgs(args), hasJMXLogin(args)
	if was == j {
		return args
	}

	out := []string{args[0]}
	if j.PostQuantum {
		out = append(out, NamedGroups, postQuantumMark)
	}
	if j.GuardJMX {
		out = append(out, jmxMark)
	}

	for _, arg := range args[1:] {
		if port, local := strings.CutPrefix(arg, localPort); local && slices.Contains(args, movedPort+port) {
			arg = remotePort + port
		}
		switch port, remote := strings.CutPrefix(arg, remotePort); {
		case arg == jmxMark, arg == postQuantumMark, arg == NamedGroups && was.PostQuantum, strings.HasPrefix(arg, movedPort):
		case remote && j.GuardJMX && !login:
			out = append(out, localPort+port, movedPort+port)
		default:
			out = append(out, arg)
		}
	}
	return out
}

func (j JVM) changesTo(to JVM) []KeyChange {
	s := section{name: EnvFile}
	s.set(JMXClosed, strconv.FormatBool(j.GuardJMX), strconv.FormatBool(to.GuardJMX))
	s.set(PostQuantum, strconv.FormatBool(j.PostQuantum), strconv.FormatBool(to.PostQuantum))
	return s.changes
}

// ResistsQuantum reports whether a TLS group, by its name in crypto/tls, includes ML-KEM.
func ResistsQuantum(group string) bool { return strings.Contains(group, "MLKEM") }
