package node

import (
	"context"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/observe"
	"github.com/cassandra-security-manager/csm/agent/reload"
)

// jvmView is how Cassandra has described its own process. It holds while the same sockets listen.
type jvmView struct {
	jvm     *cassandra.JVM
	sockets string
	// failed is true if the last question got no answer.
	failed bool
}

// askJVM asks Cassandra about its process once for each start, unless the process table shows it.
func (sh *shared) askJVM(ctx context.Context) {
	reader, ok := sh.o.Reloader.(reload.JVMReader)
	sh.mu.Lock()
	inst := sh.lastInst
	sh.mu.Unlock()
	if !ok || inst == nil || inst.Process.PID != 0 || inst.Product != "" || sh.currentJVM() != nil {
		return
	}
	sockets := observe.Sockets(inst)
	jvm, err := reader.JVM(ctx)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if err != nil && !sh.jvm.failed {
		sh.log.Warn("Cassandra's release is unknown: its process is not visible, and JMX did not answer", "error", err)
	}
	sh.jvm = jvmView{jvm: jvm, sockets: sockets, failed: err != nil}
	sh.poke()
}

// currentJVM returns the last description, or nil if Cassandra has stopped or restarted since.
func (sh *shared) currentJVM() *cassandra.JVM {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if sh.jvm.jvm != nil && (sh.lastInst == nil || !sh.up || observe.Sockets(sh.lastInst) != sh.jvm.sockets) {
		sh.jvm = jvmView{}
		sh.ringAsked.send()
	}
	return sh.jvm.jvm
}
