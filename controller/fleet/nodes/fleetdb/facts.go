package fleetdb

import (
	"google.golang.org/protobuf/proto"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxFacts is the size limit of encoded instance facts, in bytes. A whole command is limited to 128 KiB.
const maxFacts = 48 << 10

// EncodeFacts encodes facts for storage. It drops the agent's clock, which changes in every report. If the instance
// facts are too large, it keeps only the first 16 findings.
func EncodeFacts(agent *agentv1.AgentFacts, instance *agentv1.InstanceFacts) (a, i []byte, err error) {
	if agent != nil {
		agent = proto.CloneOf(agent)
		agent.Clock = nil
	} else {
		agent = &agentv1.AgentFacts{}
	}
	if instance == nil {
		instance = &agentv1.InstanceFacts{}
	}
	if instance.Ring != nil || instance.Health != nil || len(instance.Clients.GetSeen()) > 0 { // these are stored separately
		instance = proto.CloneOf(instance)
		instance.Ring, instance.Health = nil, nil
		if instance.Clients != nil {
			instance.Clients.Seen = nil
		}
	}
	if proto.Size(instance) > maxFacts {
		instance = proto.CloneOf(instance)
		instance.Findings = instance.Findings[:min(len(instance.Findings), 16)]
	}
	if a, err = proto.Marshal(agent); err != nil {
		return nil, nil, fault.Wrap(err, fault.Invalid, "bad-facts", "the agent's facts cannot be encoded")
	}
	if i, err = proto.Marshal(instance); err != nil {
		return nil, nil, fault.Wrap(err, fault.Invalid, "bad-facts", "the instance's facts cannot be encoded")
	}
	if len(a) > 16<<10 || len(i) > maxFacts {
		return nil, nil, fault.New(fault.Invalid, "facts-too-large", "the agent's report is too large")
	}
	return a, i, nil
}
