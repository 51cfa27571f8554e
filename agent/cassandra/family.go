package cassandra

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// family is the kind of address that a JVM takes from a name that has both (java.net.InetAddress).
type family int

const (
	preferIPv4 family = iota
	preferIPv6
	// systemOrder takes the resolver's first address.
	systemOrder
)

var (
	loopbackIPv4 = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	familyOption = regexp.MustCompile(`-Djava\.net\.preferIPv(4Stack|6Addresses)=\w*`)
)

// familyOf reads a JVM's options.
func familyOf(options []string) family {
	if strings.EqualFold(lastValue(options, "-Djava.net.preferIPv4Stack"), "true") {
		return preferIPv4
	}

	switch strings.ToLower(lastValue(options, "-Djava.net.preferIPv6Addresses")) {
	case "true":
		return preferIPv6
	case "system":
		return systemOrder
	}
	return preferIPv4
}

// chooseFamily follows the running JVM, or the last one that the agent saw. Before that it reads the files of bin/cassandra, which
// lack what the environment adds.
func (r *reader) chooseFamily() {
	i, last := r.inst, r.o.Last

	switch {
	case len(r.args) > 0:
		i.family, i.hasSeenFamily = familyOf(r.args), true
	case last != nil && last.hasSeenFamily:
		i.family, i.hasSeenFamily = last.family, true
	default:
		var options []string
		for _, path := range append(i.OptionFiles(), i.EnvFile()) {
			text, _ := readBounded(path) // an unreadable file shows no option
			options = append(options, familyOption.FindAllString(comment.ReplaceAllString(string(text), ""), -1)...)
		}
		i.family = familyOf(options)
	}
}

// pick takes the first address of the preferred family, else the first.
func (f family) pick(all []netip.Addr) (_ netip.Addr, found bool) {
	if len(all) == 0 {
		return netip.Addr{}, false
	}

	isPreferred := func(a netip.Addr) bool { return f == systemOrder || a.Unmap().Is6() == (f == preferIPv6) }
	return all[max(slices.IndexFunc(all, isPreferred), 0)].Unmap().WithZone(""), true
}

// loopback is InetAddress.getLoopbackAddress.
func (f family) loopback() netip.Addr {
	if f == preferIPv4 {
		return loopbackIPv4
	}
	return netip.IPv6Loopback()
}
