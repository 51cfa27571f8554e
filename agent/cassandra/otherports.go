package cassandra

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// secondCQLOption moves TLS to a port of its own, and leaves native_transport_port in plaintext (NativeTransportService, up to 5.0).
const secondCQLOption = "native_transport_port_ssl"

// OtherPorts is what the settings say of ports beside the internode port, the first CQL port and Cassandra's JMX.
type OtherPorts struct {
	// SecondCQL is that of cassandra.yaml, and RunningSecondCQL the one that Cassandra started with. 0 means none.
	SecondCQL, RunningSecondCQL uint16
	// LegacyInternode is ssl_storage_port, whether or not it is in use.
	LegacyInternode uint16
	// OmitsCQL is true if cassandra.yaml leaves native_transport_port to its default.
	OmitsCQL bool
	// Running are the options of the running JVM that open a port.
	Running []listener.Option
	// Next are the options that will give control without a login from the next start on.
	Next []NextOption
}

// NextOption is an option in a file from which bin/cassandra takes the JVM's options.
type NextOption struct {
	listener.Option
	// File is a name without its folder.
	File string
}

func (r *reader) otherPorts(top *snakeyaml.Mapping) {
	i, last := r.inst, r.o.Last
	p := OtherPorts{LegacyInternode: parsePort(top.Text("ssl_storage_port", "7001")), Next: r.nextOptions()}
	p.OmitsCQL = top.Text("native_transport_port", "") == ""
	if second := parsePort(top.Text(secondCQLOption, "")); second != i.NativePort {
		p.SecondCQL = second
	}

	switch {
	case !r.changedSinceStart(i.ConfigPath):
		p.RunningSecondCQL = p.SecondCQL
	case last != nil && last.Process.ID == i.Process.ID:
		p.RunningSecondCQL = last.OtherPorts.RunningSecondCQL
	}

	for _, arg := range r.args {
		if option, opensPort := listener.ParseOption(arg); opensPort {
			p.Running = append(p.Running, option)
		}
	}
	i.OtherPorts = p
}

// indented matches a line that may belong to a branch. The agent cannot run a script, so it leaves such lines to the next start.
var indented = regexp.MustCompile(`(?m)^[ \t].*`)

// nextOptions leaves out what the running JVM has already read, because an attempt on its ports says more.
func (r *reader) nextOptions() (next []NextOption) {
	for _, path := range append(r.inst.OptionFiles(), r.inst.EnvFile()) {
		if r.inst.Process.ID != "" && !r.changedSinceStart(path) {
			continue
		}

		data, _ := readBounded(path) // an unreadable file shows no option
		text := comment.ReplaceAllString(string(data), "")
		for _, word := range scriptWords(indented.ReplaceAllString(text, "")) {
			option, opensPort := listener.ParseOption(word)
			if port, found := strings.CutPrefix(word, "-D"+jvm+"port="); found {
				option, opensPort = listener.Option{Service: listener.JMX, Port: parsePort(port), IsOpen: r.opensJVMAgent(text, word)}, true
			}

			if opensPort && option.IsOpen && !slices.Contains(r.args, word) {
				next = append(next, NextOption{option, filepath.Base(path)})
			}
		}
	}
	return next
}

// opensJVMAgent reports whether the JVM's own management agent would lack a login. It asks for one by default, but Apache's script
// turns that off unless Cassandra's JMX is remote. That branch of the script begins with the remote port.
func (r *reader) opensJVMAgent(script, option string) bool {
	const login = "-D" + jvm + "authenticate"
	if host := lastValue(scriptWords(script), "-D"+jvm+"host"); host != "" && !listener.IsRemote(host) {
		return false
	}

	_, rest, _ := strings.Cut(script, option)
	rest, _, _ = strings.Cut(rest, remoteJMXOption)
	if value := lastValue(scriptWords(rest), login); value != "" {
		return !strings.EqualFold(value, "true") && !r.hasRemoteLogin()
	}
	if value := lastValue(r.args, login); value != "" {
		return !strings.EqualFold(value, "true")
	}
	return slices.Contains(scriptWords(script), login+"=false")
}

func (r *reader) hasRemoteLogin() bool {
	running := r.inst.Process.JMX
	return running.Remote && running.Login && !running.agent
}

func scriptWords(text string) []string {
	return strings.FieldsFunc(text, func(c rune) bool { return strings.ContainsRune(" \t\r\n\"'", c) })
}

// An Override is an option that takes a protection from cassandra.yaml although the protection's own key is right.
type Override struct {
	// Protection is a name of package nodeconfig. Hidden is the key that Settings shows as weaker.
	Protection, Hidden string
	// Section and Key name the option. Removing it ends the override. Change says so in words.
	Section, Key, Change string
}

// Overrides returns those of the file.
func (i *Instance) Overrides() (all []Override) {
	if i.OtherPorts.SecondCQL != 0 {
		all = append(all, Override{Protection: nodeconfig.ClientTLS, Hidden: nodeconfig.ClientSection + ".optional", Key: secondCQLOption,
			Change: secondCQLOption + " must be removed, because it leaves native_transport_port without TLS"})
	}
	if i.AuditOptions.discards() {
		all = append(all, Override{Protection: nodeconfig.AuditLogOn, Hidden: nodeconfig.AuditSection + ".enabled",
			Section: nodeconfig.AuditSection, Key: "logger",
			Change: nodeconfig.AuditSection + " must be enabled with another logger than NoOpAuditLogger"})
	}
	return all
}

// CauseOf returns the option that makes a key of Settings weaker. Without an override, that is the key itself.
func (i *Instance) CauseOf(key string) string {
	for _, o := range i.Overrides() {
		if o.Hidden == key {
			return nodeconfig.KeyChange{Section: o.Section, Key: o.Key}.Path()
		}
	}
	return key
}
