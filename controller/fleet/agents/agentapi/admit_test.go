package agentapi_test

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"net/url"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/agentapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

func cutOff(context.Context) error {
	return fault.New(fault.Unavailable, "no-quorum", "there is no quorum")
}

func wantOutcome(t *testing.T, got error, want string) {
	t.Helper()
	if cmp.Or(fault.From(got), &fault.Error{}).Reason != want {
		t.Errorf("got %v, want the reason %q", got, want)
	}
}

// enrol joins n1 without a connection, and returns its certificate.
func (w *world) enrol() (*agentv1.JoinResponse, *x509.Certificate) {
	j, err := w.server.Join(w.t.Context(), w.joinRequest("n1", w.key()))
	w.must(err)
	leaf, err := x509.ParseCertificate(j.Chain[0])
	w.must(err)
	return j, leaf
}

// from returns the context of a call after a handshake with the leaf.
func (w *world) from(leaf *x509.Certificate) context.Context {
	info := credentials.TLSInfo{State: tls.ConnectionState{PeerCertificates: []*x509.Certificate{leaf}}}
	return peer.NewContext(w.t.Context(), &peer.Peer{Addr: &net.TCPAddr{}, AuthInfo: info})
}

// admitted returns the context that a handler gets.
func (w *world) admitted(leaf *x509.Certificate, method string, request any) (inner context.Context, err error) {
	_, err = agentapi.AdmitUnary(w.server, w.from(leaf), request, &grpc.UnaryServerInfo{FullMethod: "/csm.agent.v1.AgentService/" + method},
		func(ctx context.Context, _ any) (any, error) {
			inner = ctx
			return nil, nil
		})
	return inner, err
}

type streamOf struct {
	grpc.ServerStream
	context func() context.Context
}

func (s streamOf) Context() context.Context { return s.context() }

func TestACallReachesItsHandlerOnlyIfTheAgentMayMakeIt(t *testing.T) {
	w := newWorld(t)
	j, leaf := w.enrol()
	want := func(leaf *x509.Certificate, method, reason string) {
		t.Helper()
		inner, err := w.admitted(leaf, method, nil)
		wantOutcome(t, err, reason)
		if got := inner != nil; got != (reason == "") {
			t.Errorf("%s reached its handler: got %t", method, got)
		}
	}
	wantStream := func(reason string) {
		t.Helper()
		err := agentapi.AdmitStream(w.server, nil, streamOf{context: func() context.Context { return w.from(leaf) }},
			&grpc.StreamServerInfo{FullMethod: agentv1.AgentService_Sync_FullMethodName},
			func(any, grpc.ServerStream) error {
				return fault.New(fault.Unavailable, "served", "the stream was served")
			})
		wantOutcome(t, err, reason)
	}
	forge := func(domain string, incarnation uint64, end time.Time) *x509.Certificate {
		return &x509.Certificate{URIs: []*url.URL{identity.AgentID(domain, j.Uid, incarnation).URL()}, NotAfter: end}
	}

	want(leaf, "ClaimMove", "")
	want(forge("other.csm", 1, leaf.NotAfter), "ClaimMove", "wrong-identity")
	want(forge(w.domain, 1, time.Time{}), "ClaimMove", "identity-expired")
	want(forge(w.domain, 1, time.Time{}), "RenewIdentity", "")

	large := &agentv1.JoinRequest{Csr: make([]byte, agentapi.MaxMessage)}
	for method, reason := range map[string]string{"ClaimMove": "too-large", "ReportInventory": ""} {
		_, err := w.admitted(leaf, method, large)
		wantOutcome(t, err, reason)
	}

	w.server.Linearize = cutOff
	want(leaf, "LeaseLogin", "no-quorum")
	want(forge(w.domain, 2, leaf.NotAfter), "ClaimMove", "no-quorum") // it may have just joined through another controller

	w.must(w.fleet.Suspend(t.Context(), j.Node, "odd", ann))
	want(leaf, "ClaimMove", "agent-suspended")
	wantStream("served")
	w.must(w.fleet.Revoke(t.Context(), j.Node, "stolen", ann))
	wantStream("agent-revoked")

	w.server.TLSConfig(nil, func() []*x509.Certificate { return nil })
	w.server.RetiredRoots = func() []*x509.Certificate { return w.roots }
	want(leaf, "ClaimMove", "identity-retired")
}

func TestAnIdentityIsNotRenewedWithItsOwnKey(t *testing.T) {
	w := newWorld(t)
	key := w.key()
	r := w.joinRequest("n1", key)
	j, err := w.server.Join(t.Context(), r)
	w.must(err)
	leaf, err := x509.ParseCertificate(j.Chain[0])
	w.must(err)
	ctx, err := w.admitted(leaf, "RenewIdentity", nil)
	w.must(err)

	_, err = w.server.RenewIdentity(ctx, &agentv1.RenewIdentityRequest{Csr: r.Csr})
	wantOutcome(t, err, "key-reused")
}

func TestABadJoinCausesNoCommand(t *testing.T) {
	w, stranger := newWorld(t), newWorld(t)
	possess := func(p *agentv1.Possession) func(*agentv1.JoinRequest) {
		return func(r *agentv1.JoinRequest) {
			r.Method, r.Proof = "possession", &agentv1.JoinRequest_Possession{Possession: p}
		}
	}
	for name, c := range map[string]struct {
		change func(*agentv1.JoinRequest)
		want   string
	}{
		"an unknown method":           {func(r *agentv1.JoinRequest) { r.Method = "tpm" }, "join-method"},
		"no clock":                    {func(r *agentv1.JoinRequest) { r.Agent = nil }, "no-clock"},
		"an old agent":                {func(r *agentv1.JoinRequest) { r.Agent.Version = "v1.1.0" }, "agent-too-old"},
		"a wrong clock":               {func(r *agentv1.JoinRequest) { r.Agent.Clock = &timestamppb.Timestamp{} }, "clock-skew"},
		"an unknown token":            {func(r *agentv1.JoinRequest) { r.Evidence = []byte(stranger.token("n1")) }, "token-unknown"},
		"a proof without a chain":     {possess(&agentv1.Possession{Signature: []byte{1}}), "no-evidence"},
		"a proof without a signature": {possess(&agentv1.Possession{Chain: [][]byte{{1}}}), "no-evidence"},
	} {
		t.Run(name, func(t *testing.T) {
			r := w.joinRequest("n1", w.key())
			c.change(r)
			before := w.log.Store.Applied()

			_, err := w.server.Join(t.Context(), r)
			wantOutcome(t, err, c.want)
			if got := w.log.Store.Applied() - before; got != 0 {
				t.Errorf("got %d commands, want none", got)
			}
		})
	}
}

func TestAJoinAsksTheLeaderOnlyForWhatThisControllerLacks(t *testing.T) {
	w, lagging := newWorld(t), newWorld(t)
	ca := w.oldCA()
	w.register(ca)
	_, leaf := w.leaf(ca, "n7.example", time.Hour)
	catchUp := func(context.Context) error {
		w.server.Joining, w.server.Fleet = w.joining, w.fleet
		return nil
	}

	for node, linearize := range map[string]func(context.Context) error{"n1": cutOff, "n2": catchUp} {
		w.server.Linearize = linearize
		if node == "n2" {
			w.server.Joining = lagging.joining
		}
		_, err := w.server.Join(t.Context(), w.joinRequest(node, w.key()))
		w.must(err)

		if node == "n2" {
			w.server.Fleet = lagging.fleet
		}
		_, err = agentapi.AnchorFor(w.server, t.Context(), "prod", []*x509.Certificate{leaf})
		w.must(err)
	}
}

func TestAPodIsDeniedAndAuditedOnlyOnACurrentState(t *testing.T) {
	w := newWorld(t)
	w.server.Events = w.log.Recorder()
	r := w.joinRequest("n1", w.key())
	r.Method = "kubernetes"
	current := w.server.Linearize

	for _, step := range []struct {
		linearize func(context.Context) error
		want      string
		isAudited bool
	}{{cutOff, "no-quorum", false}, {current, "pod-token-unknown", true}} {
		w.server.Linearize = step.linearize
		_, err := w.server.Join(t.Context(), r)
		wantOutcome(t, err, step.want)

		w.must(w.server.Events.Flush(t.Context()))
		if got := slices.ContainsFunc(w.log.Events(t), func(e events.Event) bool { return e.Type == agentapi.Denied.Name }); got != step.isAudited {
			t.Errorf("%s is audited: got %t, want %t", step.want, got, step.isAudited)
		}
	}
}

// overtaken is the log of a controller that has not seen a change yet.
type overtaken struct {
	state.Log
	change func()
}

func (l overtaken) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	l.change()
	return l.Log.Propose(ctx, p)
}

func TestNoOrderIsStoredWhoseRequestWasNotCheckedAgainstItsTicket(t *testing.T) {
	const corp = "tenants/default/authorities/corp"
	w := newWorld(t)
	_, err := w.cas.Pin(t.Context(), corp, []*x509.Certificate{signertest.NewRoot(t, "Company", w.log.Clock.Now()).Certificate}, ann)
	w.must(err)
	setSubject := func(subject string) {
		w.log.Must(t, &clusterv1.SetSigner{Authority: corp, Signer: "person", KeyAlgorithm: "P-384", DnsOnly: true, Subject: subject})
	}
	setSubject("O=Acme")
	w.log.Must(t, &clusterv1.SetClusterSigner{Cluster: cluster, Authority: corp, BreakBundles: true})

	j, leaf := w.enrol()
	report, err := registry.Report{UID: j.Uid, Incarnation: j.Incarnation, Agent: &agentv1.AgentFacts{GenerationCounter: 1},
		Instance: &agentv1.InstanceFacts{ClusterName: "ring"}, Stores: []*agentv1.StoreFacts{{Store: "client",
			Ports: []*agentv1.Port{{Kind: agentv1.PortKind_PORT_KIND_CQL, Address: "127.0.0.1", Port: 9042}}}}}.Encode()
	w.must(err)
	w.must(w.fleet.Reported(t.Context(), report))

	ctx, err := w.admitted(leaf, "PlaceOrder", nil)
	w.must(err)
	ticket := func() string {
		need, err := state.Read(ctx, w.log.Store, func(ctx context.Context, q state.Querier) (orders.Need, error) {
			return orders.ReadNeed(ctx, q, j.Node, "client", w.log.Clock.Now())
		})
		w.must(err)
		return need.Ticket
	}
	place := func(name, ticket string) error {
		csr, err := certificate.CreateRequest(&x509.CertificateRequest{Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}}, w.key())
		w.must(err)
		_, err = w.server.PlaceOrder(ctx, &agentv1.PlaceOrderRequest{Store: "client", Ticket: ticket, Csr: csr})
		return err
	}

	setSubject("")
	wantOutcome(t, place("www.example", ticket()), "order-outdated")
	wantOutcome(t, place("n1.example", ticket()), "")

	setSubject("O=Acme")
	newer := ticket()
	setSubject("")
	w.server.Log = overtaken{w.log, func() { setSubject("O=Acme") }}
	wantOutcome(t, place("n1.example", newer), "order-outdated")
}

func TestOneAgentCannotFloodAController(t *testing.T) {
	w := newWorld(t)
	_, leaf := w.enrol()

	var err error
	for range 101 {
		_, err = w.admitted(leaf, "ListLocalPeers", nil)
	}
	wantOutcome(t, err, "too-many-calls")
}

func TestASuspendedAgentIsDismissedBeforeItsHelloIsRead(t *testing.T) {
	w := newWorld(t).listen()
	a := w.join("n1")
	w.must(w.fleet.Suspend(t.Context(), a.node, "stolen", ann))

	stream, err := a.call.Sync(t.Context())
	w.must(err)
	first, err := stream.Recv()
	w.must(err)
	if !first.GetControl().GetSuspended() {
		t.Errorf("got %v, want the suspension", first)
	}
}

func TestAnIdentityFromTheFutureWaitsOnlyForItsRenewalAndOnlyInAGap(t *testing.T) {
	w := newWorld(t)
	_, leaf := w.enrol()
	outcome := func(leaf x509.Certificate, notBefore time.Duration, method string) error {
		leaf.NotBefore = w.log.Clock.Now().Add(notBefore)
		_, err := w.admitted(&leaf, method, nil)
		return err
	}
	wantOutcome(t, outcome(*leaf, time.Hour, "RenewIdentity"), "")

	w.log.Jump(t, -48*time.Hour)
	wantOutcome(t, outcome(*leaf, time.Hour, "RenewIdentity"), "clock-set-back")
	wantOutcome(t, outcome(*leaf, -time.Hour, "RenewIdentity"), "")
	wantOutcome(t, outcome(*leaf, time.Hour, "ReportProof"), "")
}
