// Package release describes how Cassandra releases differ in reloading their TLS stores. Its table comes from the
// sources at the release tags (SSLFactory.java, MessagingServiceMBeanImpl.java). Callers look up the version that a
// node reports now, because nodes may be upgraded while certificates change.
//
// It does not guess: a version that it cannot parse has no behaviour, and a caller that needs one must wait.
package release

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Release is a Cassandra release. A pre-release (alpha, rc, SNAPSHOT) counts as the release that it precedes.
type Release struct{ Major, Minor, Patch int }

// Parse reads a Cassandra version, such as "5.0.8" or "6.0-alpha2".
func Parse(s string) (r Release, ok bool) {
	s, _, _ = strings.Cut(s, "-")
	parts := strings.Split(s, ".")
	if len(parts) < 2 || len(parts) > 4 {
		return Release{}, false
	}
	for i, into := range []*int{&r.Major, &r.Minor, &r.Patch} {
		if i == len(parts) {
			break
		}
		n, err := strconv.Atoi(parts[i])
		if err != nil || n < 0 {
			return Release{}, false
		}
		*into = n
	}
	return r, true
}

func (r Release) String() string { return fmt.Sprintf("%d.%d.%d", r.Major, r.Minor, r.Patch) }

// Before says whether r is older than o.
func (r Release) Before(o Release) bool {
	switch {
	case r.Major != o.Major:
		return r.Major < o.Major
	case r.Minor != o.Minor:
		return r.Minor < o.Minor
	}
	return r.Patch < o.Patch
}

// Reload is how a release reloads changed stores.
type Reload string

// The behaviours. The table since gives the first release of each.
const (
	// None: stores are read at start only (before CASSANDRA-14222).
	None Reload = "none"
	// Joint: reloadssl validates both TLS sections together and fails on a bad store, so a broken client store also
	// blocks a new internode certificate. A store is reloaded only if its modification time changed.
	Joint Reload = "joint"
	// Apart: as Joint, but each section by itself (CASSANDRA-16666).
	Apart Reload = "apart"
	// Forced: every cached context is rebuilt. A store that fails to load is only logged, and reloadssl exits 0
	// (CASSANDRA-18681). The legacy port 7001, which earlier releases never reload, is reloaded too.
	Forced Reload = "forced"
)

// since lists the first release of each behaviour, newest first.
var since = []struct {
	from   Release
	reload Reload
}{
	{Release{4, 1, 4}, Forced}, // and 5.0, 6.0
	{Release{4, 1, 0}, Apart},
	{Release{4, 0, 0}, Joint},
}

// Reload is what the release does.
func (r Release) Reload() Reload {
	for _, s := range since {
		if !r.Before(s.from) {
			return s.reload
		}
	}
	return None
}

// Tells reports whether reloadssl's exit code shows that a store failed to load.
func (r Reload) Tells() bool { return r == Joint || r == Apart }

// ByTime reports whether a store is reloaded only if its modification time changed.
func (r Reload) ByTime() bool { return r == Joint || r == Apart }

// OneReload refuses a ring unless all its nodes reload stores, and in the same way. A mixed ring may still renew
// certificates, which affects one node at a time, but it must not rotate trust. Patch releases of one line pass if they
// reload alike. Different lines (4.1 and 5.0) are mixed only during an upgrade and never pass. versions maps each node
// to the version that it reports now.
func OneReload(versions map[string]string) error {
	var node, version string
	var line Release
	for _, n := range slices.Sorted(maps.Keys(versions)) {
		v := versions[n]
		r, ok := Parse(v)
		switch {
		case !ok:
			return fault.New(fault.Refused, "release-unknown", "%s runs a release of Cassandra that is not known (%.64q)", n, v).
				Do("start Cassandra there, and let the agent reach its JMX port or run as its user")
		case r.Reload() == None:
			return fault.New(fault.Refused, "no-hot-reload", "%s runs Cassandra %.64s, which reads its stores at start only", n, v).
				Do("upgrade it to 4.1.4 or newer")
		case node != "" && (r.Major != line.Major || r.Minor != line.Minor || r.Reload() != line.Reload()):
			return fault.New(fault.Refused, "releases-mixed",
				"%s runs Cassandra %.64s, %s runs %.64s: they differ in when and how they read their stores again", n, v, node, version).
				Do("finish the upgrade of Cassandra first; renewals continue meanwhile")
		}
		node, version, line = n, v, r
	}
	return nil
}
