package node

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/agent/selfcheck"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// seedsValidFor spares the resolver, because the agent reads cassandra.yaml several times a second during a restart.
	seedsValidFor = time.Minute
	lookupFor     = 3 * time.Second

	// The bounds of agentv1.HostNameFacts.
	maxHostNames, maxHostAddresses, maxHostNameBytes, maxHostNamesBytes = 64, 4, 253, 2000
	maxSeedProviderBytes                                                = 128
)

const nameNotCertified = "name-not-certified"

// seedCache holds what the names of the seeds resolve to.
type seedCache struct {
	addresses map[string][]netip.Addr
	resolved  time.Time
}

// resolveSeeds fills in the addresses of the seeds. A name that does not resolve now keeps its last addresses.
func (n *Node) resolveSeeds(ctx context.Context, inst *cassandra.Instance) {
	ctx, cancel := context.WithTimeout(ctx, lookupFor)
	defer cancel()

	family := "ip4"
	if inst.Listen.Is6() {
		family = "ip6"
	}
	isStale := n.o.Clock.Since(n.seeds.resolved) > seedsValidFor

	var lookups sync.WaitGroup
	for i := range inst.HostNames {
		h := &inst.HostNames[i]
		if !h.IsSeed {
			continue
		}

		last, isKnown := n.seeds.addresses[h.Name]
		h.Addresses = last
		if isStale || !isKnown {
			lookups.Go(func() { lookUpSeed(ctx, family, h) })
		}
	}
	lookups.Wait()

	n.seeds.addresses = map[string][]netip.Addr{}
	for _, h := range inst.HostNames {
		n.seeds.addresses[h.Name] = h.Addresses
	}
	if isStale {
		n.seeds.resolved = n.o.Clock.Now()
	}
}

func lookUpSeed(ctx context.Context, family string, h *cassandra.HostName) {
	found, err := net.DefaultResolver.LookupNetIP(ctx, family, h.Name)
	if err != nil { // Cassandra skips such a seed too
		return
	}

	for i, address := range found {
		found[i] = address.Unmap().WithZone("")
	}
	slices.SortFunc(found, netip.Addr.Compare)
	found = slices.Compact(found)
	h.Addresses = found[:min(len(found), maxHostAddresses)]
}

func dialsSeedService(inst *cassandra.Instance) bool {
	return slices.ContainsFunc(inst.HostNames, func(h cassandra.HostName) bool { return h.IsSeedService })
}

// leafForSeedServices returns the certificate of the internode port, or nil if there is none or no Service of seeds leads to it.
func (in *instance) leafForSeedServices(inst *cassandra.Instance) *x509.Certificate {
	if !dialsSeedService(inst) || len(inst.Stores) == 0 {
		return nil
	}
	return in.leafOf(storeFor(inst, agentv1.PortKind_PORT_KIND_INTERNODE))
}

// hostNameFacts compares the Services of seeds with leaf, unless that is nil.
func hostNameFacts(names []cassandra.HostName, unknownProvider string, leaf *x509.Certificate) *agentv1.HostNameFacts {
	f := &agentv1.HostNameFacts{UnknownSeedProvider: clip.Bytes(unknownProvider, maxSeedProviderBytes)}
	for _, h := range names {
		reported := &agentv1.HostName{Name: h.Name, Dialled: h.Dialled, SeedService: h.IsSeedService,
			Uncertified: h.IsSeedService && leaf != nil && !cassandra.Certifies(leaf, h.Name)}
		for _, address := range h.Addresses {
			reported.Addresses = append(reported.Addresses, address.String())
		}

		isFull := len(f.Names) == maxHostNames || proto.Size(f)+proto.Size(reported) > maxHostNamesBytes
		if isFull || len(h.Name) > maxHostNameBytes {
			f.Truncated = true
			break
		}
		f.Names = append(f.Names, reported)
	}
	return f
}

// tryHostNames compares each name that Cassandra dials with the certificate that it would meet: the one in the node's own
// keystore, or the one that a seed serves. A seed that does not answer shows nothing.
func (hc *healthChecker) tryHostNames(ctx context.Context, inst *cassandra.Instance) []selfcheck.Result {
	const kind = agentv1.PortKind_PORT_KIND_INTERNODE

	names := hc.checked.reverse.addTo(inst)
	isDialled := func(h cassandra.HostName) bool { return h.Dialled }
	if !inst.Internode.EndpointVerification || !slices.ContainsFunc(names, isDialled) {
		return nil
	}
	own, err := hc.ownCertificate(inst, kind)
	if err != nil || own.Leaf == nil { // the store's facts report it
		return nil
	}

	peers := hc.peers(ctx, inst)
	leafAt := func(address netip.Addr) *x509.Certificate {
		if address == inst.Broadcast || address == inst.Listen {
			return own.Leaf
		}
		at := slices.IndexFunc(peers, func(p cassandra.Peer) bool { return p.Member.Addr() == address })
		if at < 0 { // another host has taken the name of a former seed
			return nil
		}

		seed := peers[at].Dial
		served := hc.o.Probe(ctx, probe.Request{Kind: kind, Address: seed.Addr().String(), Port: seed.Port(), Local: local(inst),
			Certificate: own, Offer: inst.LinkOffer, Now: hc.now})
		if len(served.Chain) == 0 {
			return nil
		}
		return served.Chain[0]
	}

	var lacking []string
	for _, h := range names {
		for _, address := range h.Addresses {
			if !h.Dialled {
				continue
			}
			if leaf := leafAt(address); leaf != nil && !cassandra.Certifies(leaf, h.Name) {
				lacking = append(lacking, fmt.Sprintf("the certificate at %s lacks the name %s", address, h.Name))
			}
		}
	}

	result := selfcheck.Result{Name: selfcheck.HostNames}
	if len(lacking) > 0 {
		result.Failure = "Cassandra verifies host names, and " + strings.Join(lacking, ", and ")
	}
	return []selfcheck.Result{result}
}

// hostNameFindings reports the names that Cassandra verifies now, or from its next start on.
func hostNameFindings(inst *cassandra.Instance, r selfcheck.Report) []cassandra.Finding {
	failure := r.Result(selfcheck.HostNames).Failure
	if failure == "" || !inst.Internode.Enabled {
		return nil
	}

	remedy := "run `csm cluster keep-names`"
	if dialsSeedService(inst) {
		remedy = "add that name to the services of the pod rule, and run `csm node renew NODE` for each pod"
	}
	return []cassandra.Finding{{Code: nameNotCertified, Severity: cassandra.Error,
		Message: failure + ", so links, repairs or TRUNCATE fail", Remedy: remedy}}
}
