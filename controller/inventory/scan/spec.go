package scan

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan/target"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The bounds of a Spec.
const (
	maxHostBits = 16
	maxHosts    = 1 << maxHostBits
	maxTargets  = target.Max
	maxPorts    = 64
	maxTimeout  = 30 * time.Second
	minEvery    = 10 * time.Minute
)

// The defaults of a Spec.
const (
	defaultRate    = 50
	defaultTimeout = 5 * time.Second
)

var defaultPorts = []string{"443", "7000", "7001", "7199", "8443", "9042", "9142"}

var usualServices = map[uint16]probe.Service{7000: probe.Internode, 7001: probe.Internode, 7199: probe.JMX,
	9042: probe.CQL, 9142: probe.CQL}

// Spec says what a scan examines. Its JSON form is stored.
type Spec struct {
	// Prefixes do not overlap. Names are DNS names.
	Prefixes []netip.Prefix `json:"prefixes"`
	Names    []string       `json:"names"`
	Ports    []Port         `json:"ports"`
	// Others are the targets with a port of their own, or with both a name and an address.
	Others []target.Target `json:"others,omitempty"`
	// ScopeIndex is the raft index after which the targets or ports last changed.
	ScopeIndex uint64 `json:"scopeIndex,omitempty"`
	// Rate is in connections per second. Timeout bounds each connection.
	Rate    int           `json:"rate"`
	Timeout time.Duration `json:"timeout"`
	// Every is the time between two runs, or 0 for a scan without a schedule.
	Every time.Duration `json:"every"`
	Deep  bool          `json:"deep"`
}

// Port is a TCP port, and the service that is expected there.
type Port struct {
	Number  uint16        `json:"number"`
	Service probe.Service `json:"service"`
}

// String returns "443" or "9042/cql".
func (p Port) String() string {
	return strings.TrimSuffix(strconv.Itoa(int(p.Number))+"/"+string(p.Service), "/")
}

// With returns s with targets and ports as users write them, and with its defaults. It refuses what is out of bounds.
func (s Spec) With(targets, ports []string) (Spec, error) {
	s.Rate, s.Timeout = cmp.Or(s.Rate, defaultRate), cmp.Or(s.Timeout, defaultTimeout)
	switch {
	case len(targets) == 0 || len(targets) > maxTargets:
		return s, invalid("a scan needs 1 to %d targets", maxTargets)
	case s.Rate < 0:
		return s, invalid("the rate must be at least 1")
	case s.Timeout > maxTimeout || s.Timeout < 100*time.Millisecond:
		return s, invalid("the timeout must be between 100ms and %s", maxTimeout)
	case s.Every != 0 && s.Every < minEvery:
		return s, invalid("a scan can run at most every 10m")
	}
	if len(ports) == 0 {
		ports = defaultPorts
	}
	if err := s.setTargets(targets); err != nil {
		return s, err
	}
	if s.Hosts() > maxHosts {
		return s, tooLarge("the targets have")
	}
	for _, text := range ports {
		if err := s.addPorts(strings.TrimSpace(text)); err != nil {
			return s, err
		}
	}
	return s, nil
}

func invalid(format string, args ...any) *fault.Error {
	return fault.New(fault.Invalid, "bad-scan", format, args...)
}

func tooLarge(subject string) error {
	return fault.New(fault.Invalid, "scan-too-large", "%s more than 65,536 addresses", subject).
		Do("split it into scans of at most a /16")
}

func (s *Spec) setTargets(texts []string) error {
	seen := scope{targets: map[target.Target]bool{}}
	for _, text := range texts {
		t, err := target.Parse(text)
		switch {
		case err != nil:
			return err
		case seen.targets[t]:
		case t.Port != 0 || t.Name != "" && t.Prefix.IsValid():
			s.Others = append(s.Others, t)
		case t.Name != "":
			s.Names = append(s.Names, t.Name)
		case t.Prefix.Addr().BitLen()-t.Prefix.Bits() > maxHostBits:
			return tooLarge(t.String() + " has")
		default:
			s.Prefixes = append(s.Prefixes, t.Prefix)
		}
		seen.targets[t] = true
	}
	s.Prefixes = slices.DeleteFunc(s.Prefixes, seen.hasWider)
	return nil
}

// addPorts reads "443", "8440-8449" or "19042/cql".
func (s *Spec) addPorts(text string) error {
	numbers, label, labelled := strings.Cut(strings.ToLower(text), "/")
	from, to, isRange := strings.Cut(numbers, "-")
	if !isRange {
		to = from
	}
	first, err1 := strconv.ParseUint(from, 10, 16)
	last, err2 := strconv.ParseUint(to, 10, 16)
	service := probe.Service(label)
	known := slices.Contains([]probe.Service{probe.CQL, probe.Internode, probe.JMX}, service)
	if err1 != nil || err2 != nil || first == 0 || first > last || labelled && !known {
		return invalid("%.40q is not a port", text).Do("write it like 443, 8440-8449, 19042/cql, 17000/internode or 17199/jmx")
	}
	for n := first; n <= last; n++ {
		s.Ports = slices.DeleteFunc(s.Ports, func(p Port) bool { return p.Number == uint16(n) })
		s.Ports = append(s.Ports, Port{uint16(n), cmp.Or(service, usualServices[uint16(n)])})
		if len(s.Ports) > maxPorts {
			return invalid("a scan can have at most %d ports", maxPorts)
		}
	}
	return nil
}

func size(p netip.Prefix) int { return 1 << (p.Addr().BitLen() - p.Bits()) }

// Hosts counts the addresses and names.
func (s Spec) Hosts() int {
	n := len(s.Names) + len(s.Others)
	for _, p := range s.Prefixes {
		n += size(p)
	}
	return n
}

// hosts returns the targets in the order of a run, with each address of a range on its own.
func (s Spec) hosts() (all []target.Target) {
	for _, p := range s.Prefixes {
		for i := range size(p) {
			all = append(all, target.Target{Prefix: single(nth(p, i))})
		}
	}
	for _, name := range s.Names {
		all = append(all, target.Target{Name: name})
	}
	return append(all, s.Others...)
}

// nth returns an address of a prefix that has at most 16 host bits.
func nth(p netip.Prefix, i int) netip.Addr {
	b := p.Addr().AsSlice()
	b[len(b)-2] |= byte(i >> 8)
	b[len(b)-1] |= byte(i)
	a, _ := netip.AddrFromSlice(b)
	return a
}

// From describes the hosts from a position on, such as "10.2.0.64 to 10.2.0.255". From(0) gives all targets.
func (s Spec) From(i int) []string {
	out := []string{}
	for _, p := range s.Prefixes {
		switch last := size(p) - 1; {
		case i == last:
			out = append(out, nth(p, i).String())
		case i == 0:
			out = append(out, p.String())
		case i < last:
			out = append(out, nth(p, i).String()+" to "+nth(p, last).String())
		}
		i = max(0, i-size(p))
	}
	out = append(out, s.Names[min(i, len(s.Names)):]...)
	for _, t := range s.Others[min(max(0, i-len(s.Names)), len(s.Others)):] {
		out = append(out, t.String())
	}
	return out
}
