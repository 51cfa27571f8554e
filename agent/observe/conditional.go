package observe

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	proof "github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/jmx"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/peerca"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Groups returns the key exchange that each port chose, or "".
func (r Result) Groups() (internode, cql string) {
	return r.internode.Result.KeyExchange, r.cql.Result.KeyExchange
}

// tryOutsider offers the internode port the certificate of the CQL port. It has the node's names, and the CA of applications.
func (r *Round) tryOutsider(ctx context.Context) Outcome {
	port := r.InternodePort()
	offer := func(c *tls.Certificate) proof.Result {
		return proof.Probe(ctx, proof.Request{Kind: port.Kind, Address: port.Address.String(), Port: port.Port, Local: port.Address, Certificate: c})
	}

	store := r.Store(nodeconfig.OnlyPeerCA.Store())
	isOtherCA := func(c *x509.Certificate) bool { return peerca.RootOf(c) == nil }
	if store == nil || store.Dormant || slices.ContainsFunc(install.Trusted(store), isOtherCA) {
		return lost
	}

	outsider := r.Certificate(agentv1.PortKind_PORT_KIND_CQL)
	if outsider == nil || len(r.Stores) < 2 {
		return Outcome{Detail: "the CQL port has no certificate to try"}
	}
	if own := offer(r.Certificate(port.Kind)); !own.Accepted {
		return Outcome{Detail: "the port does not accept the node's own certificate: " + own.Detail}
	}
	return judgeRefusal(offer(outsider))
}

// tryOtherAddress offers the internode port the node's own certificate, from an address of this host that it does not name.
func (r *Round) tryOtherAddress(ctx context.Context) Outcome {
	port := r.InternodePort()
	request := proof.Request{Kind: port.Kind, Address: port.Address.String(), Port: port.Port, Local: port.Address, Certificate: r.Certificate(port.Kind)}
	if request.Certificate == nil {
		return Outcome{Detail: "the internode port has no certificate to try"}
	}

	own := proof.Probe(ctx, request)
	if !own.Accepted {
		return Outcome{Detail: "the port does not accept the node's own certificate: " + own.Detail}
	}

	request.Local = netip.MustParseAddr(SourceAddress)
	if port.Address.Unmap().Is6() {
		request.Local = netip.IPv6Loopback()
	}
	if own.Chain[0].VerifyHostname(request.Local.String()) == nil {
		return Outcome{Detail: "the certificate names " + request.Local.String() + ", so the agent has no other address to try from"}
	}
	return judgeRefusal(proof.Probe(ctx, request))
}

func judgeRefusal(answer proof.Result) Outcome {
	switch {
	case answer.Accepted:
		return lost
	case answer.Verdict != agentv1.Verdict_VERDICT_REFUSED:
		return Outcome{Detail: answer.Detail}
	}
	return kept
}

func (r *Round) tryKeyExchange(ctx context.Context) Outcome {
	for _, port := range []cassandra.Port{r.InternodePort(), r.CQLPort()} {
		switch p := r.probe(ctx, port); {
		case nodeconfig.ResistsQuantum(p.KeyExchange):
		case p.KeyExchange != "" || p.Encryption == probe.Plaintext:
			return lost
		default:
			return Outcome{Detail: cmp.Or(p.Problem, "the handshake did not show its group")}
		}
	}
	return kept
}

// tryJMX connects without a login, to an address of this host on which a local JMX does not listen.
func (r *Round) tryJMX(ctx context.Context) Outcome {
	if r.JMX.Port == 0 && r.JMX.IsClosed() {
		return kept
	}
	if r.JMX.Port == 0 {
		return Outcome{Detail: "the agent cannot see the settings of JMX"}
	}

	host := r.Listen
	if host.IsLoopback() {
		host = netip.MustParseAddr(SourceAddress)
	}
	address := netip.AddrPortFrom(host, r.JMX.Port).String()

	conn, err := (&net.Dialer{Timeout: connectionTimeout}).DialContext(ctx, "tcp", address)
	if err == nil {
		defer conn.Close()
	}
	switch {
	case !r.JMX.IsClosed(): // a firewall may hide the port from this address only
		return lost
	case errors.Is(err, syscall.ECONNREFUSED):
		return kept
	case err != nil:
		return Outcome{Detail: err.Error()}
	}
	return tryJMXLogin(ctx, host, r.JMX.Port)
}

// tryLocalJMX connects without a login to the address on which JMX listens whether it is local or remote.
func (r *Round) tryLocalJMX(ctx context.Context) Outcome {
	if r.JMX.Port == 0 {
		return Outcome{Detail: "the agent cannot see the settings of JMX"}
	}
	if !r.JMX.Login {
		return lost
	}
	return tryJMXLogin(ctx, r.LocalJMX(), r.JMX.Port)
}

func tryJMXLogin(ctx context.Context, host netip.Addr, port uint16) Outcome {
	ctx, cancel := context.WithTimeout(ctx, 2*connectionTimeout)
	defer cancel()

	session, err := jmx.Dial(ctx, host.String(), port, nil)
	switch {
	case fault.HasReason(err, "jmx-refused"):
		return kept
	case err != nil:
		return Outcome{Detail: "JMX is set to ask for a login, but the agent cannot try it: " + err.Error()}
	}
	defer session.Close()
	return lost
}
