package observe

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/servedchain"
)

// maxPortCertificates is the protocol's bound.
const maxPortCertificates = 8

// Validity is that of the chain that a port last served. It is zero if the port has served none.
type Validity struct{ NotBefore, NotAfter time.Time }

func validityOf(served [][]byte) Validity {
	chain, err := certificate.ParseAll(served)
	if err != nil {
		return Validity{}
	}
	return Validity{chain[0].NotBefore, servedchain.End(chain, nil)}
}

// pause returns the time until the next attempt. That comes before the chain ends, so a reloaded one is not reported as expired.
func (v Validity) pause(now time.Time) time.Duration {
	if left := v.NotAfter.Sub(now); left > 0 {
		return min(max(left/2, oftenEvery), rarelyEvery)
	}
	return rarelyEvery
}

// Certificates returns the ports with TLS for a report. Those of CQL and internode are left out, because they serve the stores.
func (l Listing) Certificates() (out []*agentv1.PortCertificate) {
	for _, x := range l.Listeners {
		servesStore := x.Service == listener.CQL || x.Service == listener.Internode
		if !x.NotAfter.IsZero() && !servesStore {
			out = append(out, &agentv1.PortCertificate{Port: uint32(x.Address.Port()), Service: string(x.Service),
				NotBefore: timestamppb.New(x.NotBefore), NotAfter: timestamppb.New(x.NotAfter)})
		}
	}

	slices.SortStableFunc(out, func(a, b *agentv1.PortCertificate) int { return a.NotAfter.AsTime().Compare(b.NotAfter.AsTime()) })
	return out[:min(len(out), maxPortCertificates)]
}
