package cassandra

import (
	"crypto/x509"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
)

// HostName is a name that cassandra.yaml has in place of an address.
//
// Java remembers the name from which it resolved an address, and verifies that name in place of the address. Cassandra dials
// itself by its broadcast address and the seeds by their entries, and learns all other addresses as numbers.
type HostName struct {
	// Name is in lower case, without a dot at the end.
	Name string
	// Addresses are what the name resolves to. Read leaves those of a seed to its caller.
	Addresses []netip.Addr
	// Dialled is true if Cassandra opens internode links to the name.
	Dialled bool
	// IsSeed is true if only the list of seeds has the name.
	IsSeed bool
	// IsSeedService is true if an operator moves the name between pods.
	IsSeedService bool
}

// The seed providers that dial the entries of their parameter seeds. cass-operator and K8ssandra use the second, which takes all
// addresses of a name.
const (
	simpleSeedProvider     = "SimpleSeedProvider"
	kubernetesSeedProvider = "K8SeedProvider"
)

// hostNames follows addresses, whose results it needs.
func (r *reader) hostNames(top *snakeyaml.Mapping) {
	i := r.inst
	own, _ := r.o.Hostname() // addresses has reported the error
	listen := hostOf(top, "listen_address", "listen_interface", own)
	rpc := hostOf(top, "rpc_address", "rpc_interface", listen)

	i.addHostName(hostOf(top, "broadcast_address", "", listen), i.Broadcast, true)
	i.addHostName(listen, i.Listen, false)
	if i.NativeTransport {
		i.addHostName(rpc, i.RPC, false)
		i.addHostName(hostOf(top, "broadcast_rpc_address", "", ""), i.BroadcastRPC, false)
	}

	i.addSeeds(top)
}

func (i *Instance) addSeeds(top *snakeyaml.Mapping) {
	class, options, _ := top.Class("seed_provider")
	provider := lastPart(class)
	if provider != simpleSeedProvider && provider != kubernetesSeedProvider {
		i.UnknownSeedProvider = class
	}

	i.Seeds = seedsOf(options)
	for _, seed := range i.Seeds {
		host, _ := i.splitSeed(seed)
		name := nameOf(host)
		if known := i.hostName(name); known != nil {
			known.Dialled = true
		} else if name != "" {
			i.HostNames = append(i.HostNames, HostName{Name: name, Dialled: true, IsSeed: true, IsSeedService: provider == kubernetesSeedProvider})
		}
	}
}

// hostOf returns the text from which Cassandra resolves an address option, or "" if it takes the address of an interface.
func hostOf(top *snakeyaml.Mapping, key, interfaceKey, absent string) string {
	host, isSet := top.Scalar(key)
	switch {
	case interfaceKey != "" && top.Has(interfaceKey):
		return ""
	case !isSet:
		return absent
	case host == "": // java.net.InetAddress resolves an empty name to loopback
		return "localhost"
	}
	return host
}

// nameOf returns "" for an address.
func nameOf(host string) string {
	host = strings.TrimSpace(host)
	if _, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		return ""
	}
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

func (i *Instance) addHostName(host string, address netip.Addr, dialled bool) {
	name := nameOf(host)
	if name != "" && address.IsValid() && i.hostName(name) == nil {
		i.HostNames = append(i.HostNames, HostName{Name: name, Addresses: []netip.Addr{address}, Dialled: dialled})
	}
}

func (i *Instance) hostName(name string) *HostName {
	at := slices.IndexFunc(i.HostNames, func(h HostName) bool { return h.Name == name })
	if at < 0 {
		return nil
	}
	return &i.HostNames[at]
}

// seedsOf returns the entries of a provider's parameter seeds.
func seedsOf(provider *snakeyaml.Mapping) (entries []string) {
	parameters := provider.Get("parameters")
	if parameters == nil {
		return nil
	}
	if parameters.Kind == yaml.SequenceNode && len(parameters.Content) > 0 {
		parameters = snakeyaml.Deref(parameters.Content[0])
	}

	for entry := range strings.SplitSeq(snakeyaml.AsMapping(parameters).Text("seeds", ""), ",") {
		entries = append(entries, strings.TrimSpace(entry))
	}
	return entries
}

// splitSeed returns the host of an entry, and whether its port is this node's storage port, which is the default.
func (i *Instance) splitSeed(entry string) (host string, hasOwnPort bool) {
	host, port, err := net.SplitHostPort(entry)
	if err != nil {
		return entry, true
	}
	return host, port == strconv.Itoa(int(i.StoragePort))
}

// IsSeed reports whether the node is in its own list of seeds. The caller must have resolved their names.
func (i *Instance) IsSeed() bool {
	return i.UnknownSeedProvider == "" && slices.ContainsFunc(i.Seeds, func(entry string) bool {
		seed, hasOwnPort := i.splitSeed(entry)
		if !hasOwnPort {
			return false
		}

		if known := i.hostName(nameOf(seed)); known != nil {
			return slices.Contains(known.Addresses, i.Broadcast)
		}
		address, err := netip.ParseAddr(strings.Trim(seed, "[]"))
		return err == nil && address == i.Broadcast
	})
}

// IsOwn reports whether a name leads to this node's internode port and to no other.
func (i *Instance) IsOwn(h HostName) bool {
	isOther := func(a netip.Addr) bool { return a != i.Broadcast && a != i.Listen }
	return len(h.Addresses) > 0 && !slices.ContainsFunc(h.Addresses, isOther)
}

// VerifiedNames returns the host names that the next certificate of a store must have, because Cassandra verifies them.
// leaf is the present certificate, or nil. A name that it lacks already is left out, so that the store is still renewed.
func (i *Instance) VerifiedNames(s *Store, leaf *x509.Certificate) (names []string) {
	if s.Name == StoreClient || s.PeerTrust() != i.PeerTrust() || !i.Internode.EndpointVerification {
		return nil
	}

	for _, h := range i.HostNames {
		isFirst := leaf == nil && !h.IsSeed
		isKept := leaf != nil && leaf.VerifyHostname(h.Name) == nil
		if h.Dialled && i.IsOwn(h) && (isFirst || isKept) {
			names = append(names, h.Name)
		}
	}
	return names
}

// Certifies reports whether Java accepts a certificate for a host name. Without any DNS name it compares the common name.
func Certifies(leaf *x509.Certificate, name string) bool {
	if len(leaf.DNSNames) == 0 {
		return strings.EqualFold(leaf.Subject.CommonName, name)
	}
	return leaf.VerifyHostname(name) == nil
}
