//go:build unix

package securing

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// An origin is how far a ring is secured before CSM comes, and the network that it stands in.
type origin struct {
	// hasLogins means that the ring asks for passwords. hasRoleReplicas means that system_auth is not as Cassandra ships it.
	hasLogins, hasRoleReplicas bool
	// clients has the TLS of the CQL ports, in turns: off, optional or required. It asks for no certificate.
	clients []string
	// links is internode_encryption.
	links string

	// isTranslated gives each host a private address, which no other reaches. closesCQL keeps the nodes from each other's CQL port.
	isTranslated, closesCQL bool
}

// clientTLS returns the value of clients for the node with this index.
func (o origin) clientTLS(index int) string {
	if len(o.clients) == 0 {
		return "off"
	}
	return o.clients[index%len(o.clients)]
}

// yaml returns the first cassandra.yaml of the node with this index. Both ports share its own keystore.
func (o origin) yaml(index int) string {
	const keystore = "keystore: FOLDER/tls/own.jks, keystore_password: cassandra"
	const truststore = "truststore: FOLDER/tls/trust.jks, truststore_password: cassandra"

	authenticator := nodeconfig.NoLogins
	if o.hasLogins {
		authenticator = nodeconfig.Passwords
	}

	text := "cluster_name: ring\nlisten_address: PRIVATE\nrpc_address: PRIVATE\nauthenticator: " + authenticator + "\n"
	if o.isTranslated {
		text += "broadcast_address: ADDRESS\nbroadcast_rpc_address: ADDRESS\n"
	}

	if mode := cmp.Or(o.links, "none"); mode != "none" {
		text += section("server", fmt.Sprintf("internode_encryption: %s, require_client_auth: %t, %s, %s", mode, mode == "all", keystore, truststore))
	}
	if tls := o.clientTLS(index); tls != "off" {
		text += section("client", fmt.Sprintf("enabled: true, optional: %t, %s", tls == "optional", keystore))
	}
	return text
}

func section(name, keys string) string {
	return name + "_encryption_options:\n  " + strings.ReplaceAll(keys, ", ", "\n  ") + "\n"
}

func (h *host) addressBytes() []byte { return []byte{10, 0, byte(1 + h.number>>8), byte(h.number)} }

// address is the one that peers and clients dial.
func (h *host) address() string { return netip.AddrFrom4([4]byte(h.addressBytes())).String() }

// listenAddress is the one that Cassandra binds.
func (h *host) listenAddress() string {
	if h.isTranslated {
		return netip.AddrFrom4([4]byte{192, 168, byte(1 + h.number>>8), byte(h.number)}).String()
	}
	return h.address()
}

// reaches reports whether the network lets one host connect to a port of another, by an address.
func (w *world) reaches(from, to *host, kind agentv1.PortKind, address string) bool {
	if from == to {
		return address == to.address() || address == to.listenAddress()
	}
	return address == to.address() && (kind != agentv1.PortKind_PORT_KIND_CQL || !w.closesCQL)
}
