package selfcheck

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

// LostAfter is how long a check must keep failing before it is a finding. A schema change or a start makes some fail for seconds.
const LostAfter = 30 * time.Second

// History tells a lost ability from one that the node never had.
type History struct {
	// Worked has the sorted names of the checks that have passed at some time. The caller saves it.
	Worked []string

	failingSince map[string]time.Time
}

// Add takes the newest report of a running Cassandra, and returns the findings.
func (h *History) Add(r Report) (findings []cassandra.Finding) {
	h.remember(r)

	failingSince := map[string]time.Time{}
	for _, result := range r.Results {
		if result.Failure == "" || result.Untried || result.Name == HostNames {
			continue
		}

		failingSince[result.Name] = cmp.Or(h.failingSince[result.Name], r.Time)
		if r.Time.Sub(failingSince[result.Name]) < LostAfter {
			continue
		}

		f := findingOf(result)
		switch {
		case slices.Contains(h.Worked, result.Name):
			findings = append(findings, f)
		case result.Name == OwnPort: // as behind address translation that does not loop back
			f.Severity = cassandra.Warning
			findings = append(findings, f)
		}
	}

	h.failingSince = failingSince
	return findings
}

// remember forgets a check that no longer applies, such as that of a removed data centre.
func (h *History) remember(r Report) {
	isComplete := !slices.ContainsFunc(r.Results, func(result Result) bool { return result.Untried })
	kept := slices.DeleteFunc(slices.Clone(h.Worked), func(name string) bool { return isComplete && r.Result(name).Name == "" })

	h.Worked = slices.Compact(slices.Sorted(slices.Values(append(kept, r.Passed()...))))
}

func findingOf(result Result) cassandra.Finding {
	f := cassandra.Finding{Severity: cassandra.Error, Message: result.Failure}

	switch {
	case result.Name == OwnPort:
		f.Code = "own-port-unreachable"
		f.Remedy = "system.log has the cause; `nodetool describecluster` lists the node as UNREACHABLE until it is corrected"
	case strings.HasPrefix(result.Name, datacenterPrefix):
		f.Code = "datacenter-unreachable"
		f.Remedy = "start those nodes; if they run, system.log of this node has the cause"
	case result.Name == Schema:
		f.Code = "schema-differs"
		f.Remedy = "compare the versions with `nodetool describecluster`; they differ during an upgrade of Cassandra"
	case result.Refused:
		f.Code = "agent-login-lost"
		f.Remedy = "check the role with `csm db check`, or `cql` in agent.yaml"
	default:
		f.Code = "queries-fail"
		f.Remedy = "start the nodes that are down; otherwise `csm db check` and system.log show the cause"
	}
	return f
}
