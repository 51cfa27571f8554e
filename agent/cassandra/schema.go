package cassandra

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ErrNeedsPorts means that an answer is ambiguous without the ports of the members.
var ErrNeedsPorts = errors.New("the members on this address differ, and nodetool describecluster printed no ports")

// ParseSchemaVersions reads the lines `VERSION: [ADDRESS, ...]` of `nodetool describecluster`. The version of a member that did
// not answer is empty. Without -pp, nodetool prints no ports. The port is then 0, and members on one address must agree.
func ParseSchemaVersions(out string) (map[netip.AddrPort]string, error) {
	versions := map[netip.AddrPort]string{}
	for line := range strings.Lines(out) {
		version, list, _ := strings.Cut(strings.TrimSpace(line), ": [")
		if version == "UNREACHABLE" {
			version = ""
		} else if ParseHostID(version) == nil { // a version is a UUID too
			continue
		}

		for member := range strings.SplitSeq(strings.TrimSuffix(list, "]"), ", ") {
			address := parseAddress(member)
			if other, isListed := versions[address]; isListed && other != version {
				return nil, fmt.Errorf("%s: %w", member, ErrNeedsPorts)
			}
			if address.IsValid() {
				versions[address] = version
			}
		}
	}

	if len(versions) == 0 {
		return nil, fault.New(fault.Unavailable, "ring-unknown", "nodetool describecluster lists no member: %.200q", out).
			Do("run nodetool describecluster as the agent's user and check its output")
	}
	return versions, nil
}
