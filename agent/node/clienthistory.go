package node

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/reload"
	"github.com/cassandra-security-manager/csm/agent/survey"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// historyByJVMEvery spaces the reads that need a JVM, because a quiet period asks for a check each minute.
	historyByJVMEvery = 5 * time.Minute
	// resolveControllersFor limits the lookups of all their names.
	resolveControllersFor = 2 * time.Second
)

// clientHistory holds the last reading of Cassandra's record of client addresses.
type clientHistory struct {
	survey.History
	record survey.Record
	err    error
	// byJVM is when a program last read it.
	byJVM time.Time
	// controllers has the last addresses to which each name resolved.
	controllers map[string][]netip.Addr
}

// readClientHistory must follow the survey of the connected clients.
func (hc *healthChecker) readClientHistory(ctx context.Context, inst *cassandra.Instance, up bool) *agentv1.ClientHistory {
	h, unseen := &hc.history, ""
	switch historian, ok := hc.o.Reloader.(reload.Historian); {
	case !up:
		unseen = "Cassandra is down"
	case !ok:
		unseen = "nodetool cannot be run"
	default:
		if h.read(ctx, historian, hc.o.Clock.Now()); h.err != nil {
			unseen = clip.Bytes(fault.From(h.err).Message, 250)
		}
	}

	// The agent connects from one of the first three.
	own := sync.OnceValue(func() []netip.Addr {
		local := []netip.Addr{inst.CQLPort().Address.Unmap(), netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}
		return append(local, h.resolve(ctx, hc.o.Config.Controllers)...)
	})
	out := h.Add(h.record, func(a netip.Addr) bool { return slices.Contains(own(), a) }, hc.o.Clock.Now())

	if out.Unseen = unseen; !inst.Process.Started.IsZero() {
		out.Since = timestamppb.New(inst.Process.Started)
	}
	return out
}

func (h *clientHistory) read(ctx context.Context, historian reload.Historian, now time.Time) {
	output, err := historian.ClientHistory(ctx, true)
	if err != nil {
		if now.Sub(h.byJVM) < historyByJVMEvery {
			return
		}
		h.byJVM = now
		output, err = historian.ClientHistory(ctx, false)
	}

	if h.err = err; err == nil {
		h.record, h.err = survey.ParseRecord(output, now)
	}
}

// resolve returns the addresses of the controllers, which log in briefly to try a password.
func (h *clientHistory) resolve(ctx context.Context, controllers []string) (all []netip.Addr) {
	ctx, cancel := context.WithTimeout(ctx, resolveControllersFor)
	defer cancel()
	if h.controllers == nil {
		h.controllers = map[string][]netip.Addr{}
	}

	for _, controller := range controllers {
		host, _, _ := net.SplitHostPort(controller) // the configuration is validated
		if found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host); err == nil {
			h.controllers[host] = found
		}
		for _, address := range h.controllers[host] {
			all = append(all, address.Unmap())
		}
	}
	return all
}
