//go:build linux

package fleetsim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/agent/node"
	"github.com/cassandra-security-manager/csm/agent/observe"
	"github.com/cassandra-security-manager/csm/agent/restart"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const (
	hookName = "restart"
	// stopFile in a node's folder keeps its Cassandra down.
	stopFile = "stopped"
	// securedAccess is what a secured node has in cassandra.yaml beside TLS.
	securedAccess = "authenticator: PasswordAuthenticator\nauthorizer: CassandraAuthorizer\n"
)

// lifelike is a host with all that Spec.Lifelike adds. It implements restart.Host.
type lifelike struct{ *host }

// equip gives an agent the parts of a lifelike host.
func (l lifelike) equip(o *node.Options) (err error) {
	o.Reloader, o.Links, o.Restarter, o.Try = l, table(l), l, l.try
	o.Watched, o.Instance.Hooks.Restart = filepath.Join(l.spec.Dir, "agent.yaml"), hookName
	o.Proc = filepath.Join(l.spec.Dir, "hooks") // a folder without processes
	o.Cutter, err = table(l).cutter(o.Instance.Config)
	return err
}

// layHook writes the hook that agents look for. None runs it.
func (s Spec) layHook() error {
	folder := filepath.Join(s.Dir, "hooks")
	return errors.Join(os.MkdirAll(folder, 0o700), os.WriteFile(filepath.Join(folder, hookName), []byte("#!/bin/sh\n"), 0o700))
}

// SetStopped stops a lifelike node's Cassandra, or lets it start again.
func (s Spec) SetStopped(r Ring, number int, stopped bool) error {
	path := filepath.Join(s.folder(r, number), stopFile)
	if stopped {
		return os.WriteFile(path, nil, 0o600)
	}
	return os.Remove(path)
}

// try is an attempt on a protection, which the node refuses.
func (l lifelike) try(ctx context.Context, _ string) observe.Outcome {
	if err := l.take(ctx, l.spec.Pace.Handshake); err != nil {
		return observe.Outcome{Detail: err.Error()}
	}
	return observe.Outcome{Result: agentv1.ProtectionResult_PROTECTION_RESULT_KEPT}
}

// clients are the same hosts on each node. They reconnect as soon as it has a new leaf.
func (h *host) clients() (all []*agentv1.SeenClient) {
	for k := range h.spec.Clients {
		all = append(all, &agentv1.SeenClient{Address: address(10, 200, k+1).AsSlice(), User: fmt.Sprint("app", k%10),
			Driver: "Apache Cassandra Java Driver", DriverVersion: "4.19.0", Tls: "TLSv1.3", Protocol: 5, Connections: 2, Fresh: 2})
	}
	return all
}

func (h *host) isUp() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.up
}

// runAlready makes Cassandra older than its agent, as an agent that observes finds it.
func (h *host) runAlready() {
	h.up, h.stored, h.started, h.starts = true, true, time.Now(), 1
	h.ring.arrived()
}

// stop ends Cassandra. It starts again after Pace.Boot.
func (h *host) stop() {
	h.mu.Lock()
	wasUp := h.up
	h.up, h.boots, h.files = false, time.Time{}, ""
	h.mu.Unlock()

	if wasUp {
		h.ring.changed()
	}
}

// Restart implements restart.Host.
func (l lifelike) Restart(context.Context) error {
	l.stop()
	l.restarts.Add(1)
	return nil
}

var errNoEdit = errors.New("a simulated node only restarts")

// EditFrom implements restart.Host.
func (lifelike) EditFrom(context.Context, restart.Recall, nodeconfig.Settings, string) error {
	return errNoEdit
}

// Restore implements restart.Host.
func (lifelike) Restore(context.Context, nodeconfig.Settings) error { return errNoEdit }

// RestoreWhole implements restart.Host.
func (lifelike) RestoreWhole(context.Context, nodeconfig.Settings) error { return errNoEdit }

// Remember implements restart.Host.
func (lifelike) Remember(context.Context, string) error { return nil }

// CheckWrite implements restart.Host.
func (lifelike) CheckWrite(context.Context) error { return nil }

// CheckEnv implements restart.Host.
func (lifelike) CheckEnv(context.Context) error { return nil }
