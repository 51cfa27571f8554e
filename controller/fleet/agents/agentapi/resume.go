package agentapi

import (
	"bytes"
	"context"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// connect makes sure that the state records this stream and the facts of its Hello. If the agent has returned to the
// same controller with the same facts, the stream takes over the recorded one, without a command.
//
// A command that ends the recorded stream may already be proposed. A resumed stream therefore also watches its node,
// and ends as soon as the state no longer lists it as open.
func (p *pusher) connect(ctx context.Context, report *clusterv1.AgentReported) error {
	s, x := p.s, p.x
	p.watches.agent = s.Store.Watch(fleetdb.AgentSignal(x.UID), x.Node)
	stream, err := s.Fleet.RecordedStream(ctx, report, s.Controller)
	if err != nil {
		return err
	}
	if p.resumed = stream != ""; p.resumed {
		x.stream = stream
		return s.checkQuorum(ctx)
	}
	p.watches.agent.Close()
	p.watches.agent = s.Store.Watch(fleetdb.AgentSignal(x.UID))
	return s.connects.run(ctx, connectWait, func() error { return s.Fleet.Connected(ctx, report, s.Controller, x.stream) })
}

// checkQuorum keeps agents off a controller without a quorum, as a command would. After a restart, thousands of streams ask at
// once, so they share a question to the leader.
func (s *Server) checkQuorum(ctx context.Context) error {
	select {
	case r := <-s.quorumCheck.DoChan("", func() (any, error) { return nil, s.Linearize(context.WithoutCancel(ctx)) }):
		return r.Err
	case <-ctx.Done():
		return fault.From(ctx.Err())
	}
}

// completeRing fills in the hash of a ring view that the agent omitted. It adds the view itself if the report that contained it is not
// recorded yet. isKnown is false if neither this stream nor the state has the view.
func (p *pusher) completeRing(ctx context.Context, m *agentv1.Report, report *clusterv1.AgentReported) (isKnown bool, _ error) {
	switch {
	case len(report.RingSha256) > 0:
	case len(m.RingSha256) > 0 && bytes.Equal(m.RingSha256, p.ringSum):
		report.RingSha256, report.Ring = p.ringSum, p.pending.GetRing()
	case len(m.RingSha256) > 0:
		report.RingSha256 = m.RingSha256
		if held, err := p.s.Fleet.HasRingView(ctx, report); err != nil || !held {
			return false, err
		}
	}

	p.ringSum = report.RingSha256
	return true, nil
}

// completeClients leaves the list of clients in a report only until the state has it.
func (p *pusher) completeClients(m *agentv1.Report, report *clusterv1.AgentReported) {
	if len(report.ClientListSha256) == 0 {
		return
	}

	if !m.ClientsUnchanged && !bytes.Equal(report.ClientListSha256, p.clientsSum) {
		p.clientsSum, p.clients = report.ClientListSha256, report.ClientList
	}
	report.ClientListSha256, report.ClientList = p.clientsSum, p.clients
}

// sumOfReport hashes a report without the bodies that their hashes cover.
func sumOfReport(r *clusterv1.AgentReported) sum {
	view, clients := r.Ring, r.ClientList
	defer func() { r.Ring, r.ClientList = view, clients }()
	r.Ring, r.ClientList = nil, nil
	return sumOf(r)
}
