package node

import (
	"context"
	"crypto/tls"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/observe"
	"github.com/cassandra-security-manager/csm/agent/reload"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
)

const (
	// examinePause spares Cassandra during a rollout, which asks for a health check every few seconds.
	examinePause = 30 * time.Second
	examineFor   = time.Minute
)

// examine observes the running Cassandra. It is part of the health check, so its result needs no report of its own.
func (hc *healthChecker) examine(ctx context.Context, inst *cassandra.Instance) observe.Result {
	hc.mu.Lock()
	last, up, reloaded := hc.observed, hc.up, hc.health.reloaded
	hc.mu.Unlock()
	if !hc.o.Examine || !up || inst.Product != "" {
		return observe.Result{}
	}
	if last.Facts != nil && hc.o.Clock.Since(hc.examined) < examinePause && hc.o.Clock.Since(reloaded) > examinePause {
		return last
	}
	hc.examined = hc.o.Clock.Now()
	ctx, cancel := context.WithTimeout(ctx, examineFor)
	defer cancel()
	target := hc.observable(inst)
	var err error
	if jvm, ok := hc.o.Reloader.(reload.RuntimeReader); ok {
		if target.Runtime, err = jvm.Runtime(ctx); err != nil {
			hc.log.Debug("failed to read the JVM's state over JMX", "error", err)
		}
	}
	result, err := target.Examine(ctx, hc.now())
	if err != nil {
		hc.log.Warn("failed to save what Cassandra's ports accept; will try them again", "error", err)
	}
	return result
}

// addObservation adds the last observation, unless Cassandra has stopped or restarted since.
func (n *Node) addObservation(f *agentv1.InstanceFacts) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.observed.Facts != nil && (!f.Running || n.observed.Sockets != observe.Sockets(n.inst)) {
		n.observed = observe.Result{}
		n.healthAsked.send()
	}
	f.Observation = n.observed.Facts
	if pending := n.observed.RestartPending(n.inst); pending != nil && len(f.Findings) < 99 {
		f.Findings = append(f.Findings, pending)
	}
}

func (hc *healthChecker) observable(inst *cassandra.Instance) observe.Node {
	target := observe.Node{Instance: inst, File: filepath.Join(hc.folder.Dir(), "observed.json"),
		Certificate: func(kind agentv1.PortKind) *tls.Certificate {
			own, _ := hc.ownCertificate(inst, kind) // the store's facts report the error
			return own
		}}
	if !hc.o.Instance.CQL.Off {
		target.Login = func(ctx context.Context) (*cql.Conn, error) { return hc.openCQL(ctx, inst) }
	}
	return target
}
