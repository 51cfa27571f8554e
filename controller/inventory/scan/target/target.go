// Package target reads the targets of a scan as people write them, one by one or from a file. It resolves no names.
package target

import (
	"cmp"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/net/idna"

	"github.com/cassandra-security-manager/csm/controller/platform/egress"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Max is how many targets a scan may have.
const Max = 10_000

// Target is a range, an address, a DNS name, or an address with the name to send as SNI.
type Target struct {
	Prefix netip.Prefix
	Name   string
	// Port is 0 for the scan's ports. Service is its label: "", "cql", "internode" or "jmx".
	Port    uint16
	Service string
}

// Host returns the name, or else the address. Results are stored under it.
func (t Target) Host() string {
	if t.Name != "" {
		return t.Name
	}
	return t.Prefix.Addr().String()
}

// String returns a form that Parse reads, such as "db.example.com@10.2.0.7:19042/cql".
func (t Target) String() string {
	text := t.Name
	switch a := t.Prefix.Addr(); {
	case !t.Prefix.IsValid():
	case !t.Prefix.IsSingleIP():
		return t.Prefix.String()
	case a.Is6() && t.Port != 0:
		text += "@[" + a.String() + "]"
	default:
		text += "@" + a.String()
	}
	if t.Port != 0 {
		text += ":" + strconv.Itoa(int(t.Port)) + "/" + t.Service
	}
	return strings.Trim(text, "@/")
}

// MarshalText implements encoding.TextMarshaler.
func (t Target) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (t *Target) UnmarshalText(text []byte) (err error) {
	*t, err = Parse(string(text))
	return err
}

var (
	// dnsName requires a letter at the start of the last label, so that a mistyped address is not taken for a name.
	dnsName  = regexp.MustCompile(`^([a-z0-9_][a-z0-9_-]*\.)*[a-z][a-z0-9-]*$`)
	withPort = regexp.MustCompile(`^(\[.*\]|[^:/]*):(\d+)(?:/(cql|internode|jmx)|/tcp)?$`)
	// curlResolve is NAME:PORT:ADDRESS, as in curl --resolve.
	curlResolve = regexp.MustCompile(`^([^:@]+\.[^:@]+):(\d+):(.+)$`)
	password    = regexp.MustCompile(`:.*@`)

	schemePorts = map[string]string{"https": "443", "wss": "443", "http": "80", "ldaps": "636", "smtps": "465", "imaps": "993",
		"pop3s": "995", "ftps": "990", "amqps": "5671", "mqtts": "8883", "cassandra": "9042", "cql": "9042"}
)

// Parse reads a range, an address, a DNS name, HOST:PORT, NAME@ADDRESS with or without a port, or a URL.
func Parse(text string) (t Target, err error) {
	host := strings.ToLower(strings.TrimSpace(text))
	if strings.Contains(host, "://") {
		if host, err = hostOfURL(host); err != nil {
			return t, err
		}
	}
	host = curlResolve.ReplaceAllString(host, "$1@$3:$2")
	if name, address, paired := strings.Cut(host, "@"); paired {
		if t.Name, host = parseName(name), address; t.Name == "" {
			return t, notATarget(text)
		}
	}
	if m := withPort.FindStringSubmatch(host); m != nil {
		if t.Port, err = parsePort(m[2]); err != nil {
			return t, err
		}
		host, t.Service = m[1], m[3]
	}
	if name := parseName(host); name != "" && t.Name == "" {
		t.Name = name
		return t, nil
	}
	t.Prefix, err = egress.ParseNetwork(strings.Trim(host, "[]"))
	if !t.Prefix.IsValid() || !t.Prefix.IsSingleIP() && (t.Name != "" || t.Port != 0) {
		return t, notATarget(text)
	}
	return t, err
}

// parseName returns "" unless the text is a DNS name.
func parseName(text string) string {
	name, err := idna.ToASCII(strings.TrimSuffix(text, "."))
	if err == nil && name != strings.TrimSuffix(text, ".") { // Lookup refuses underscores, so only other scripts get its checks
		name, err = idna.Lookup.ToASCII(strings.TrimSuffix(text, "."))
	}
	if err != nil || len(name) > 253 || !dnsName.MatchString(name) {
		return ""
	}
	return name
}

func parsePort(text string) (uint16, error) {
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil || n == 0 {
		return 0, invalid("%.20q is not a port", text).Do("use a number from 1 to 65535")
	}
	return uint16(n), nil
}

func hostOfURL(text string) (string, error) {
	u, err := url.Parse(strings.TrimPrefix(text, "jdbc:"))
	if err != nil || u.Hostname() == "" {
		return "", notATarget(text)
	}
	port := cmp.Or(u.Port(), schemePorts[u.Scheme])
	if port == "" {
		return "", invalid("the URL of %.80s has no port", u.Host).Do("add the port")
	}
	return strings.TrimSuffix(u.Host, ":"+u.Port()) + ":" + port, nil
}

func invalid(format string, args ...any) *fault.Error {
	return fault.New(fault.Invalid, "bad-scan", format, args...)
}

func notATarget(text string) error {
	return invalid("%.80q is not a target", password.ReplaceAllString(text, ":…@")).
		Do("write it like 10.2.0.0/24, 10.2.0.7, db.example.com:9042, https://example.com or example.com@10.2.0.7:443")
}
