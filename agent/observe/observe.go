// Package observe examines the running Cassandra: what its ports accept, the settings in force, its JVM and its account.
// Only the account needs the process table, so all else also works in a pod.
//
// Cassandra logs an ERROR for each internode handshake that it refuses, and only a restart changes what it accepts. The
// ports are therefore tried once for each start, and the result is saved. A later call confirms that the same sockets listen.
package observe

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/links"
	"github.com/cassandra-security-manager/csm/agent/procfs"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// Node is a running Cassandra, and the agent's ways to reach it.
type Node struct {
	*cassandra.Instance
	// File keeps results between calls.
	File string
	// Certificate returns the node's own certificate for a port.
	Certificate func(agentv1.PortKind) *tls.Certificate
	// Login opens a session with the agent's login. If it is nil, no CQL session is opened at all.
	Login func(context.Context) (*cql.Conn, error)
	// Runtime is nil if JMX cannot be read.
	Runtime *agentv1.RuntimeFacts
}

// Result is one examination. The zero value means that nothing is known.
type Result struct {
	Facts *agentv1.Observation
	// Sockets is the value of the function Sockets for which the result holds.
	Sockets  string
	settings cassandra.Security
	// internode and cql are the probes of the two ports.
	internode, cql trial
}

// saved holds while the same sockets listen.
type saved struct {
	Sockets   string             `json:"sockets"`
	Internode trial              `json:"internode"`
	CQL       trial              `json:"cql"`
	Anonymous *bool              `json:"anonymous"`
	Settings  cassandra.Security `json:"settings"`
}

// Sockets identifies the sockets on which Cassandra listens. It changes with each restart. It is empty if none listens, or
// if the kernel does not tell.
func Sockets(i *cassandra.Instance) (id string) {
	for _, p := range []cassandra.Port{i.InternodePort(), i.CQLPort()} {
		if l := findListener(p); l != nil {
			id += fmt.Sprintf("%d:%d ", p.Port, l.Cookie)
		}
	}
	if id == "" {
		return ""
	}
	return id + procfs.Host.BootID()
}

func findListener(p cassandra.Port) *links.Listener {
	if !p.Address.IsValid() {
		return nil
	}
	l, _ := links.FindListener(p.Address, p.Port)
	return l
}

// Examine observes the node. An error means only that the result was not saved.
func (n Node) Examine(ctx context.Context, now time.Time) (Result, error) {
	var s saved
	sockets := Sockets(n.Instance)
	before, _ := os.ReadFile(n.File)
	if json.Unmarshal(before, &s) != nil || s.Sockets != sockets || sockets == "" && now.Sub(s.Internode.Time) > retryAtMost {
		s = saved{Sockets: sockets}
	}
	o := &agentv1.Observation{Time: timestamppb.New(now), Runtime: n.Runtime, Account: readAccount(n.Instance)}
	if l := findListener(n.InternodePort()); l != nil {
		o.Uid = &l.UID
	}
	// nodetool can start CQL although the file turns it off, so both ports are always tried.
	ports := []cassandra.Port{n.InternodePort(), n.CQLPort()}
	for i, t := range []*trial{&s.Internode, &s.CQL} {
		if p := n.examinePort(ctx, ports[i], t, now); p != nil {
			o.Ports = append(o.Ports, p)
		}
	}
	if s.Settings == nil || s.Anonymous == nil {
		n.readSettings(ctx, &s)
	}
	o.Settings, o.AnonymousSession = s.Settings.Proto(), s.Anonymous
	r := Result{Facts: o, Sockets: sockets, settings: s.Settings, internode: s.Internode, cql: s.CQL}
	data, err := json.Marshal(s)
	if err == nil && string(data) != string(before) {
		err = atomicfile.Replace(n.File, data, 0o600)
	}
	return r, err
}
