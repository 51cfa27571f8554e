package listener

import (
	"cmp"
	"net/netip"
	"path"
	"regexp"
	"strconv"
	"strings"
)

// Option is a JVM option that opens a port: the agent of Jolokia, a metrics exporter, or a debugger.
type Option struct {
	Service Service
	// Port is 0 if the option does not give a number.
	Port uint16
	// IsOpen is true if the option alone shows that other hosts get control without a login.
	IsOpen bool
	// Path is Jolokia's agentContext, or empty.
	Path string
}

// The default ports of Jolokia's JVM agent, and of Instaclustr's cassandra-exporter.
const jolokiaPort, cassandraExporterPort = 8778, 9500

var (
	// jmxExporterPort begins the argument of Prometheus's jmx_exporter, which is [HOST:]PORT:FILE.
	jmxExporterPort = regexp.MustCompile(`^(?:\[[^]]*\]:|[^:]*:)??(\d+):`)
	// cassandraExporterListen is the argument --listen=[HOST][:PORT] of cassandra-exporter.
	cassandraExporterListen = regexp.MustCompile(`(?:--listen|-l)[= ][^, ]*:(\d+)`)
)

// ParseOption reads one option of a JVM.
func ParseOption(option string) (_ Option, opensPort bool) {
	for _, prefix := range []string{"-agentlib:jdwp=", "-Xrunjdwp:"} {
		if list, found := strings.CutPrefix(option, prefix); found {
			values := parseList(list)
			return debuggerOption(values["address"]), values["server"] == "y"
		}
	}

	jar, list, _ := strings.Cut(option, "=")
	jar, isAgent := strings.CutPrefix(strings.ToLower(jar), "-javaagent:")
	name := strings.ReplaceAll(path.Base(jar), "_", "-")

	switch {
	case !isAgent:
	case strings.Contains(name, "cassandra-exporter"):
		return Option{Service: Metrics, Port: cmp.Or(findPort(cassandraExporterListen, list), cassandraExporterPort)}, true
	case strings.Contains(name, "prometheus"), strings.Contains(name, "jmx-exporter"):
		return Option{Service: Metrics, Port: findPort(jmxExporterPort, list)}, true
	case strings.Contains(jar, "jolokia"):
		return jolokiaOption(parseList(list)), true
	}
	return Option{}, false
}

// findPort returns the port in the pattern's group, or 0.
func findPort(pattern *regexp.Regexp, text string) uint16 {
	match := pattern.FindStringSubmatch(text)
	if match == nil {
		return 0
	}
	return parsePort(match[1])
}

// debuggerOption takes an address without a host for loopback, as Java does since release 9.
func debuggerOption(address string) Option {
	at := strings.LastIndexByte(address, ':')
	return Option{Service: Debugger, Port: parsePort(address[at+1:]), IsOpen: IsRemote(address[:max(at, 0)])}
}

func jolokiaOption(values map[string]string) Option {
	o := Option{Service: Jolokia, Port: jolokiaPort, IsOpen: IsRemote(values["host"]), Path: values["agentContext"]}
	if port, found := values["port"]; found {
		o.Port = parsePort(port)
	}

	for _, guard := range []string{"user", "authMode", "authClass", "useSslClientAuthentication", "policyLocation", "restrictorClass", "config"} {
		o.IsOpen = o.IsOpen && (values[guard] == "" || values[guard] == "false")
	}
	return o
}

// IsRemote reports whether other hosts can reach a listener on this host. An empty host, or a shell's variable, shows nothing.
func IsRemote(host string) bool {
	if address, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		return !address.IsLoopback()
	}
	return host != "" && host != "localhost" && !strings.Contains(host, "$")
}

func parseList(list string) map[string]string {
	values := map[string]string{}
	for item := range strings.SplitSeq(list, ",") {
		key, value, _ := strings.Cut(item, "=")
		values[key] = value
	}
	return values
}

func parsePort(text string) uint16 {
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}
	return uint16(n)
}
