package probe

import (
	"crypto/tls"
	_ "embed"
	"slices"
	"strconv"
	"strings"
)

// registry holds numbers and names from IANA's list of cipher suites. The national suites of GOST and SM are not among them.
//
//go:embed suites.txt
var registry string

type suite struct {
	id   uint16
	name string
}

var (
	allSuites = parseRegistry()
	newSuites = filter(allSuites, suite.forTLS13)
	oldSuites = filter(allSuites, func(s suite) bool { return !s.forTLS13() })
	// Versions before TLS 1.2 have only weakSuites.
	weakSuites = filter(allSuites, suite.weak)
)

// parseRegistry puts rare suites last, because some appliances read only the start of a long offer.
func parseRegistry() []suite {
	var common, rare []suite
	for line := range strings.Lines(registry) {
		id, _ := strconv.ParseUint(line[:4], 16, 16) // a test checks the file
		s := suite{uint16(id), strings.TrimSpace(line[4:])}
		if s.has("PSK", "SRP", "KRB5", "ARIA", "CAMELLIA", "_DH_", "_ECDH_") {
			rare = append(rare, s)
		} else {
			common = append(common, s)
		}
	}
	return append(common, rare...)
}

func (s suite) has(parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(s.name, part) })
}

func (s suite) forTLS13() bool { return !s.has("_WITH_") }

// weak reports whether a suite lacks authenticated encryption or forward secrecy, which RFC 9325 (section 4) recommends.
func (s suite) weak() bool {
	return !s.has("GCM", "CCM", "POLY1305") || !s.forTLS13() && !s.has("DHE_")
}

// SuitesOf returns those of a port's suites that are defined for a version, which is one of Result.Protocols.
func SuitesOf(version string, names []string) []string {
	return filter(names, func(name string) bool {
		switch s := (suite{name: name}); version {
		case "TLS 1.3":
			return s.forTLS13()
		case "TLS 1.2":
			return !s.forTLS13()
		}
		return strings.HasSuffix(name, "_SHA") || strings.HasSuffix(name, "_MD5")
	})
}

func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}

func indexOf(suites []suite, id uint16) int {
	return slices.IndexFunc(suites, func(s suite) bool { return s.id == id })
}

func suiteName(id uint16) string {
	if i := indexOf(allSuites, id); i >= 0 {
		return allSuites[i].name
	}
	return tls.CipherSuiteName(id)
}
