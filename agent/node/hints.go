package node

import (
	"bytes"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// maxHintedHosts is the protocol's limit. The controllers take a list of that length as cut.
const maxHintedHosts = 16

// readHints keeps only the hosts of an earlier answer, unless that is nil or was cut. A check that the controllers did not ask
// for adds no host, or each node would report every restart in its ring.
func readHints(inst *cassandra.Instance, earlier *agentv1.Hints) *agentv1.Hints {
	hosts, err := inst.HintedHosts()
	if err != nil {
		return &agentv1.Hints{Unseen: clip.Bytes(err.Error(), 256)}
	}

	hints, wantsAll := &agentv1.Hints{}, earlier == nil || len(earlier.HostIds) == maxHintedHosts
	for _, host := range hosts {
		isWanted := wantsAll || slices.ContainsFunc(earlier.HostIds, func(id []byte) bool { return bytes.Equal(id, host[:]) })
		if isWanted && len(hints.HostIds) < maxHintedHosts {
			hints.HostIds = append(hints.HostIds, host[:])
		}
	}
	return hints
}
