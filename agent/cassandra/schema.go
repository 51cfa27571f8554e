package cassandra

import (
	"cmp"
	"net/netip"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ParseSchemaVersions reads the lines `VERSION: [ADDRESS, ...]` of `nodetool describecluster`. The version of a member that did
// not answer is empty. Of two members on one address, one that answered counts.
func ParseSchemaVersions(out string) (map[netip.Addr]string, error) {
	versions := map[netip.Addr]string{}
	for line := range strings.Lines(out) {
		version, list, _ := strings.Cut(strings.TrimSpace(line), ": [")
		if version == "UNREACHABLE" {
			version = ""
		} else if ParseHostID(version) == nil { // a version is a UUID too
			continue
		}

		for member := range strings.SplitSeq(strings.TrimSuffix(list, "]"), ", ") {
			if address := parseAddress(member).Addr(); address.IsValid() {
				versions[address] = cmp.Or(versions[address], version)
			}
		}
	}

	if len(versions) == 0 {
		return nil, fault.New(fault.Unavailable, "ring-unknown", "nodetool describecluster lists no member: %.200q", out).
			Do("run nodetool describecluster as the agent's user and check its output")
	}
	return versions, nil
}
