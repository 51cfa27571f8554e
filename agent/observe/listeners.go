package observe

import (
	"cmp"
	"context"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/procfs"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// answerWithin allows for an exporter that collects its metrics first.
	answerWithin = 10 * time.Second
	// tryFor bounds all attempts on one port.
	tryFor = 25 * time.Second
	// maxTried bounds the ports that one call tries at once. The next call takes the others.
	maxTried = 16
	// maxMissed is the number of unclear attempts in a row after which a guarded port is still called guarded.
	maxMissed = 2
	// The bounds of ListenerFacts.
	maxListeners, maxListenerBytes = 64, 1100
)

// companions are the programs beside Cassandra that can command it, with words of their command lines and their usual ports.
var companions = []struct {
	service listener.Service
	words   []string
	port    uint16
}{
	{listener.Sidecar, []string{"CassandraSidecarDaemon"}, 9043},
	{listener.ManagementAPI, []string{"mgmtapi-server", "com.datastax.mgmtapi"}, 8080},
	{listener.Medusa, []string{"medusa.service.grpc.server"}, 50051},
}

// Listener is a port of Cassandra's process or of a companion, with what it gives a client without a login.
type Listener struct {
	Address netip.AddrPort
	listener.Result
	Validity
}

// Listing holds the listeners of one Cassandra.
type Listing struct {
	Listeners []Listener
	// Unseen says why there is no list, or is empty.
	Unseen string
}

// Listeners remembers whose sockets listen, and what they answered. The zero value is ready for one goroutine.
type Listeners struct {
	sockets map[procfs.Socket]*socket
}

// A socket has the zero Result until it is tried.
type socket struct {
	listener.Result
	validity Validity
	owner    owner
	// companion is the program that owns the socket, or may own it.
	companion listener.Service

	next  time.Time
	retry time.Duration
	// missed counts the unclear attempts since the last clear one.
	missed int
}

type owner int

const (
	otherProgram owner = iota
	theNode
	// perhapsCompanion is a hidden program on a companion's usual port.
	perhapsCompanion
)

// List returns the listeners of a running Cassandra. It tries those that are new or due, or all of them if again is set.
func (l *Listeners) List(ctx context.Context, inst *cassandra.Instance, now time.Time, again bool) Listing {
	all, err := inst.Table.Listening()
	if err != nil {
		return Listing{Unseen: "the agent cannot read the kernel's table of sockets"}
	}
	if !l.findOwners(inst, all) {
		return Listing{Unseen: "the agent cannot see the sockets of Cassandra's process"}
	}

	var attempts sync.WaitGroup
	tried := 0
	for address, s := range l.sockets {
		isDue := s.owner != otherProgram && (again || !now.Before(s.next))
		if !isDue || s.settleWithoutAttempt(inst, address.Address) || tried == maxTried {
			continue
		}

		tried++
		attempts.Go(func() { s.try(ctx, inst, address.Address, now) })
	}
	attempts.Wait()

	var out Listing
	for _, address := range all {
		if s := l.sockets[address]; s.belongsToNode() {
			out.Listeners = append(out.Listeners, Listener{address.Address, s.result(), s.validity})
		}
	}
	return out
}

// findOwners reads the descriptors of processes only if a socket is new. It reports whether Cassandra's sockets are known.
func (l *Listeners) findOwners(inst *cassandra.Instance, all []procfs.Socket) bool {
	// A debugger opens a new socket after each attempt, which must not cause the next one.
	debuggers := map[netip.AddrPort]*socket{}
	for address, s := range l.sockets {
		if slices.Contains(all, address) {
			continue
		}

		delete(l.sockets, address)
		if s.Service == listener.Debugger {
			debuggers[address.Address] = s
		}
	}
	if len(l.sockets) == len(all) && len(all) > 0 {
		return true
	}

	isCassandras := socketsOf(inst, all)
	if isCassandras == nil {
		return false
	}
	if l.sockets == nil {
		l.sockets = map[procfs.Socket]*socket{}
	}

	beside := companionSockets(inst.Table)
	for _, s := range all {
		onNodeAddress := s.Accepts(netip.AddrPortFrom(inst.Listen, s.Address.Port()))
		usual := usualCompanion(s.Address.Port())

		switch {
		case l.sockets[s] != nil:
		case isCassandras(s) && debuggers[s.Address] != nil:
			l.sockets[s] = debuggers[s.Address]
		case isCassandras(s) || beside[s.Inode] != "":
			l.sockets[s] = &socket{owner: theNode, companion: beside[s.Inode]}
		case onNodeAddress && usual != "":
			l.sockets[s] = &socket{owner: perhapsCompanion, companion: usual}
		default:
			l.sockets[s] = &socket{}
		}
	}
	return true
}

// socketsOf returns a test for Cassandra's sockets, or nil. If its process is hidden, as in a pod, those of its user count.
func socketsOf(inst *cassandra.Instance, all []procfs.Socket) func(procfs.Socket) bool {
	if own := inst.Table.Process(inst.Process.PID).Sockets(); own != nil {
		return func(s procfs.Socket) bool {
			_, isOwn := own[s.Inode]
			return isOwn
		}
	}

	internode := slices.IndexFunc(all, func(s procfs.Socket) bool { return s.Accepts(netip.AddrPortFrom(inst.Listen, inst.StoragePort)) })
	if internode < 0 || all[internode].UID == 0 { // root runs much else
		return nil
	}

	agents := inst.Table.Process(os.Getpid()).Sockets()
	return func(s procfs.Socket) bool {
		_, isAgents := agents[s.Inode]
		return s.UID == all[internode].UID && !isAgents
	}
}

// companionSockets returns the companions that this user can see, by the inodes of their sockets.
func companionSockets(table procfs.Table) map[uint32]listener.Service {
	services := map[uint32]listener.Service{}
	for _, p := range table.Processes() {
		line := strings.Join(p.Args, " ")
		for _, c := range companions {
			if p.NamesCassandra() || !slices.ContainsFunc(c.words, func(word string) bool { return strings.Contains(line, word) }) {
				continue
			}
			for inode := range p.Sockets() {
				services[inode] = c.service
			}
		}
	}
	return services
}

func usualCompanion(port uint16) listener.Service {
	for _, c := range companions {
		if c.port == port {
			return c.service
		}
	}
	return ""
}

// belongsToNode counts a hidden program only if its answers show that it is a companion.
func (s *socket) belongsToNode() bool {
	isRecognised := s.Service == s.companion && s.Access != listener.Guarded
	return s.owner == theNode || s.owner == perhapsCompanion && isRecognised
}

func (s *socket) result() listener.Result {
	if s.Access == "" {
		return listener.Result{Access: listener.Unknown, Detail: "the first attempt is pending"}
	}
	return s.Result
}

// settleWithoutAttempt gives a result to a socket that the agent must not or need not try.
func (s *socket) settleWithoutAttempt(inst *cassandra.Instance, address netip.AddrPort) bool {
	expected := targetFor(inst, address).Expected
	hidesDebugger := func(o listener.Option) bool { return o.Service == listener.Debugger && o.Port == 0 }

	switch {
	case address.Port() == inst.StoragePort:
		s.Result = mainPort(listener.Internode, address)
	case address.Port() == inst.NativePort:
		s.Result = mainPort(listener.CQL, address)
	case address.Addr().IsLoopback():
		s.Result = listener.Result{Service: expected, Access: listener.Local}
	case expected == "" && slices.ContainsFunc(inst.OtherPorts.Running, hidesDebugger): // a connection would move it to another port
		s.Result = listener.Result{Access: listener.Unknown, Detail: "it may be the Java debugger, whose option names no port"}
	default:
		return false
	}
	return true
}

func mainPort(service listener.Service, address netip.AddrPort) listener.Result {
	r := listener.Result{Service: service, Access: listener.Main}
	if address.Addr().IsLoopback() {
		r.Detail = listener.OnlyLoopback
	}
	return r
}

func (s *socket) try(ctx context.Context, inst *cassandra.Instance, address netip.AddrPort, now time.Time) {
	ctx, cancel := context.WithTimeout(ctx, tryFor)
	defer cancel()

	target := targetFor(inst, address)
	target.Expected = cmp.Or(s.companion, target.Expected)
	var served atomic.Pointer[[][]byte]
	target.OnChain = func(chain [][]byte) { served.Store(&chain) }

	result := listener.Try(ctx, target)
	if chain := served.Load(); chain != nil { // silence renews no certificate
		s.validity = validityOf(*chain)
	}
	if s.owner == theNode {
		result.Service = cmp.Or(result.Service, target.Expected)
	}

	if result.Access != listener.Unknown {
		s.Result, s.retry, s.missed, s.next = result, 0, 0, now.Add(s.validity.pause(now))
		return
	}

	s.missed++
	if !s.outlastsSilence() {
		s.Result = result
	}
	s.retry = min(max(4*s.retry, retryFirst/2), rarelyEvery)
	s.next = now.Add(s.retry)
}

// outlastsSilence reports whether the last clear result still holds. Silence closes no port, but a good verdict needs a recent answer.
func (s *socket) outlastsSilence() bool {
	if s.Access == listener.Guarded {
		return s.missed <= maxMissed
	}
	return s.Access == listener.Open || s.Access == listener.ReadOnly
}

func targetFor(inst *cassandra.Instance, address netip.AddrPort) listener.Target {
	host, port, other := address.Addr(), address.Port(), inst.OtherPorts
	switch {
	case host == netip.IPv4Unspecified() && !inst.Listen.Is4():
		host = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	case host.IsUnspecified():
		host = inst.Listen
	}

	t := listener.Target{Host: host.String(), Port: port, Timeout: answerWithin}
	switch port {
	case inst.Process.JMX.Port, inst.JMX.Port:
		t.Expected = listener.JMX
	case other.RunningSecondCQL:
		t.Expected = listener.CQL
	case other.LegacyInternode:
		t.Expected = listener.Internode
	}

	for _, o := range other.Running {
		t.JolokiaPath = cmp.Or(t.JolokiaPath, o.Path)
		if o.Port == port {
			t.Expected = o.Service
		}
	}
	return t
}

// Facts returns the listing for a report, with the ports that the next start of inst would open.
func (l Listing) Facts(inst *cassandra.Instance) *agentv1.ListenerFacts {
	var all []*agentv1.Listener
	for _, x := range l.Listeners {
		all = append(all, &agentv1.Listener{Port: uint32(x.Address.Port()), Service: string(x.Service), Access: string(x.Access), Detail: x.Detail})
	}
	for _, o := range inst.OtherPorts.Next {
		all = append(all, &agentv1.Listener{Port: uint32(o.Port), Service: string(o.Service), Access: string(listener.Open),
			File: clip.Bytes(o.File, 60)})
	}

	// The worst come first, so that a full report lacks the harmless ones.
	slices.SortStableFunc(all, func(a, b *agentv1.Listener) int {
		return cmp.Or(listener.Access(a.Access).Compare(listener.Access(b.Access)), cmp.Compare(a.Port, b.Port))
	})
	all = slices.CompactFunc(all, func(a, b *agentv1.Listener) bool { return proto.Equal(a, b) }) // one port on several addresses

	f := &agentv1.ListenerFacts{Listeners: all, Unseen: l.Unseen}
	for len(f.Listeners) > maxListeners || proto.Size(&agentv1.ListenerFacts{Listeners: f.Listeners}) > maxListenerBytes {
		last := f.Listeners[len(f.Listeners)-1]
		f.Listeners = f.Listeners[:len(f.Listeners)-1]
		if !(listener.Result{Access: listener.Access(last.Access)}).IsSettled() {
			f.Unseen = "it has more ports than a report holds"
		}
	}
	return f
}
