package nodeconfig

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

// JVM says which of CSM's lines a node has.
type JVM struct {
	// GuardJMX binds JMX to loopback unless it asks for a login.
	GuardJMX    bool `json:"guardJmx,omitempty"`
	PostQuantum bool `json:"postQuantum,omitempty"`
	// JMXLogin makes JMX ask for a login of JMXLoginFile.
	JMXLogin bool `json:"jmxLogin,omitempty"`
}

// JVMOfScript reads the content of EnvFile. The line for JMX does not count if a later one can open JMX again.
func JVMOfScript(script string) (j JVM) {
	for line := range strings.SplitSeq(script, "\n") {
		switch {
		case line == EnvLines[JMXClosed]:
			j.GuardJMX = true
		case line == EnvLines[PostQuantum]:
			j.PostQuantum = true
		case isJMXLoginLine(line):
			j.JMXLogin = true
		case strings.HasPrefix(strings.TrimSpace(line), "#"):
		case strings.Contains(line, jmxLogin+"false"):
			j.GuardJMX, j.JMXLogin = false, false
		case strings.Contains(line, remotePort):
			j.GuardJMX = false
		}
	}
	return j
}

// JVMOfArgs reads a command line. The line for JMX does not count if JMX is open in spite of it.
func JVMOfArgs(args []string) JVM {
	isOpen := !hasJMXLogin(args) && slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, remotePort) })
	return JVM{slices.Contains(args, jmxMark) && !isOpen, slices.Contains(args, postQuantumMark),
		slices.Contains(args, jmxLoginMark) && hasJMXLogin(args)}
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
	lines := strings.Split(script, "\n")
	if !j.GuardJMX && slices.Contains(lines, EnvLines[JMXClosed]) {
		return false
	}
	if !j.JMXLogin && slices.ContainsFunc(lines, isJMXLoginLine) {
		return false
	}
	return JVMOfScript(script) == j
}

// Script returns the content of EnvFile with exactly these lines. For JMXLogin, the script must have that line.
func (j JVM) Script(script string) string { return j.ScriptFor(script, jmxLoginFolderIn(script)) }

// ScriptFor is Script for a node that has its JMXLoginFile in this folder.
func (j JVM) ScriptFor(script, storeFolder string) string {
	var out strings.Builder
	for line := range strings.Lines(script) {
		if JVMOfScript(line) == (JVM{}) {
			out.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}

	for _, c := range (JVM{}).changesTo(j, storeFolder) {
		out.WriteString(EnvLine(c) + "\n")
	}
	return out.String()
}

// EnvLine returns the line that a change of EnvFile adds.
func EnvLine(c KeyChange) string {
	if c.Key == JMXLogin {
		return jmxLoginLine(c.To)
	}
	return EnvLines[c.Key]
}

// Args returns a JVM's command line as these lines would make it, for a restart without bin/cassandra. It leaves the
// options of JMXLogin alone.
func (j JVM) Args(args []string) []string {
	was, login := JVMOfArgs(args), hasJMXLogin(args)
	if j.JMXLogin = was.JMXLogin; was == j {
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

// changesTo puts the login first, because the line of JMXClosed keeps JMX remote only after a login.
func (j JVM) changesTo(to JVM, storeFolder string) []KeyChange {
	s := section{name: EnvFile}
	s.set(JMXLogin, j.jmxLoginValue(storeFolder), to.jmxLoginValue(storeFolder))
	s.set(JMXClosed, strconv.FormatBool(j.GuardJMX), strconv.FormatBool(to.GuardJMX))
	s.set(PostQuantum, strconv.FormatBool(j.PostQuantum), strconv.FormatBool(to.PostQuantum))
	return s.changes
}

// ResistsQuantum reports whether a TLS group, by its name in crypto/tls, includes ML-KEM.
func ResistsQuantum(group string) bool { return strings.Contains(group, "MLKEM") }
