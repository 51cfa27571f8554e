package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// StateStyle colours a state by how good it is.
func StateStyle(s string) term.Style {
	switch strings.TrimSuffix(s, "*") {
	case "active", "proven", "healthy", "leader", "voter", "yes", "accepted", "open", "manage", "issuing":
		return term.Good
	case "revoked", "expired", "locked", "disabled", "failed", "contested", "no-quorum", "no", "refused", "wrong-leaf",
		"down", "unreachable", "stopped":
		return term.Bad
	case "suspended", "rolled-back", "degraded", "frozen", "foreign", "installed-unproven", "unknown", "pending", "moving",
		"approved", "unsealed", "sealed", "observe", "stage", "writing", "read-only", "starting":
		return term.Warn
	}
	return term.Plain
}

// YesNo returns "yes" or "no".
func YesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// Finger shortens a fingerprint to 12 characters.
func Finger(sha string) string {
	if len(sha) > 12 {
		return sha[:12]
	}
	return sha
}

// Expiry colours an expiry cell by the time that is left.
func Expiry(cell string) term.Style {
	switch {
	case strings.HasSuffix(cell, " ago"):
		return term.Bad
	case strings.HasPrefix(cell, "in ") && !strings.HasSuffix(cell, "d"):
		return term.Warn
	}
	return term.Plain
}

// Ago formats t relative to now.
func (s *Session) Ago(t time.Time) string { return term.Ago(s.Now(), t) }

// At formats t as a timestamp, followed by its distance from now.
func (s *Session) At(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return fmt.Sprintf("%s (%s)", t.UTC().Format(time.RFC3339), s.Ago(t))
}

// NamesCell joins up to three names of a certificate for a table cell, and counts the rest.
func NamesCell(lists ...[]string) string {
	var all []string
	for _, l := range lists {
		all = append(all, l...)
	}
	if len(all) > 3 {
		return strings.Join(all[:3], ",") + fmt.Sprintf(",+%d", len(all)-3)
	}
	return strings.Join(all, ",")
}

// NodesCell names at most three nodes.
func NodesCell(names []string) string {
	var out []string
	for i, n := range names {
		if i == 3 {
			return strings.Join(out, ",") + fmt.Sprintf(",+%d", len(names)-i)
		}
		out = append(out, resource.Last(n))
	}
	return strings.Join(out, ",")
}

// Short is a name as people write it: prod-eu/n7 for a node, the last segment for the rest.
func Short(name string) string {
	if c := resource.Segment(name, "clusters"); c != "" && resource.Segment(name, "nodes") != "" {
		return c + "/" + resource.Segment(name, "nodes")
	}
	return resource.Last(name)
}

// Bytes formats a size in KiB, MiB or GiB.
func Bytes(n int64) string {
	switch {
	case n >= 1<<30:
		return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30))
	case n >= 1<<20:
		return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20))
	}
	return fmt.Sprintf("%d KiB", (n+1023)/1024)
}
