package safety

import (
	"cmp"
	"net/netip"
	"slices"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/release"
)

var modernProtocols = []string{"TLS 1.2", "TLS 1.3"}

// Facts are what is known about a subject, by the names that compliance rules use. An unknown fact is absent.
type Facts map[string]any

// Note adds an observation. It replaces an earlier one only if it is worse.
func (f Facts) Note(fact string, value any) {
	earlier, known := f[fact]
	if !known || countFailures(fact, value) > countFailures(fact, earlier) {
		f[fact] = value
	}
}

// isObserved reports whether the facts describe a running Cassandra, and not only its files.
func isObserved(i *agentv1.InstanceFacts) bool {
	return i.GetObservation() != nil || i.GetRunning() && i.GetMigration().GetRunning() != nil
}

// AddNode notes what a node runs with and what its ports did. If it was not observed, its files stand in.
func (f Facts) AddNode(i *agentv1.InstanceFacts) { f.addNode(i, unpackPorts(i.GetObservation())) }

func (f Facts) addNode(i *agentv1.InstanceFacts, ports map[probe.Service]observedPort) {
	if isObserved(i) {
		f.addSettings(i.GetObservation().GetSettings())
		f.addSettings(settingsOf(i.GetMigration().GetRunning()))
		f.addHandshakes(ports[probe.CQL].Result, ports[probe.Internode].Result)
		if f["internode_optional"] == true && refusesPlaintextPeers(i) {
			f["internode_optional"] = false
		}
		f.addAttempts(i.GetMigration().GetProofs().GetProofs())
	} else {
		f.addFiles(i)
	}

	if o := i.GetObservation(); o != nil && o.AnonymousSession != nil {
		f.Note("login_required", !*o.AnonymousSession)
	}

	for _, r := range Rules {
		if r.Observe == nil {
			continue
		}
		if value, known := r.Observe(i); known {
			f.Note(r.Fact(), value)
		}
	}
}

func (f Facts) addFiles(i *agentv1.InstanceFacts) {
	if s := i.GetInternode(); s != nil { // an agent that reports the section also reports the authenticator
		f.addClass("authenticator", cmp.Or(i.Authenticator, nodeconfig.NoLogins))
		f.addInternode(s.Mode, s.Optional, s.ClientAuth == "true", s.EndpointVerification)
	}
	if s := i.GetClient(); s != nil {
		f.addClient(s.Enabled, s.Optional, s.ClientAuth)
	}

	// Only these settings count a second CQL port.
	f.addSettings(settingsOf(i.GetMigration().GetFile()))
}

func settingsOf(s *agentv1.TLSSettings) *agentv1.SecuritySettings {
	if s == nil {
		return nil
	}
	return &agentv1.SecuritySettings{Authenticator: s.Authenticator, Authorizer: s.Authorizer, InternodeEncryption: s.Internode,
		InternodeOptional: s.InternodeOptional, InternodeClientAuth: s.InternodeClientAuth == "true", EndpointVerification: s.VerifyEndpoints,
		ClientEnabled: s.ClientEnabled, ClientOptional: s.ClientOptional, ClientAuth: s.ClientAuth}
}

func (f Facts) addSettings(s *agentv1.SecuritySettings) {
	if s == nil {
		return
	}

	f.addClass("authenticator", s.Authenticator)
	f.addClass("authorizer", s.Authorizer)
	f.addClass("network_authorizer", s.NetworkAuthorizer)
	f.addInternode(s.InternodeEncryption, s.InternodeOptional, s.InternodeClientAuth, s.EndpointVerification)
	f.addClient(s.ClientEnabled, s.ClientOptional, s.ClientAuth)
}

func (f Facts) addClass(setting, class string) {
	if class == "" {
		return
	}

	f.Note(setting, class)
	if setting == "authenticator" {
		f.Note("login_required", class != nodeconfig.NoLogins)
	}
}

func (f Facts) addInternode(mode string, optional, clientAuth, verifiesNames bool) {
	f.Note("internode_encryption", mode)
	f.Note("internode_optional", optional)
	f.Note("internode_client_auth", clientAuth)
	f.Note("endpoint_verification", verifiesNames)
}

func (f Facts) addClient(enabled, optional bool, clientAuth string) {
	f.Note("client_encryption", enabled)
	f.Note("client_optional", optional)
	f.Note("client_auth", clientAuth)
}

// addHandshakes notes what the ports did. A port cannot show how the node dials its peers.
func (f Facts) addHandshakes(cql, internode probe.Result) {
	plaintextUntried := cql.Encryption == probe.TLS && cql.Problem != ""
	if cql.Encryption != probe.Unknown && !plaintextUntried {
		f.Note("client_encryption", cql.Encryption != probe.Plaintext)
		f.Note("client_optional", cql.Encryption == probe.Optional)
	}
	if len(cql.Protocols) > 0 && cql.ClientAuth == "" {
		f["client_auth"] = "false" // no rule needs it, so Note would keep the setting
	}

	if internode.Encryption == probe.Plaintext {
		f.Note("internode_encryption", "none")
	}
	if internode.Encryption == probe.Optional {
		f.Note("internode_optional", true)
	}
	if internode.KeyExchange != "" && internode.ClientAuth != "requested" {
		f.Note("internode_client_auth", internode.ClientAuth == "required")
	}
}

// refusesPlaintextPeers lets the ports decide before 5.0. Cassandra reports an unset `optional` as true, and yet refuses plaintext.
// Only 5.0 and later then dial in plaintext.
func refusesPlaintextPeers(i *agentv1.InstanceFacts) (refuses bool) {
	if v, known := release.Parse(i.GetCassandraVersion()); !known || !v.Before(release.Release{Major: 5}) {
		return false
	}

	for _, p := range i.GetObservation().GetPorts() {
		r := probe.Unpack(p.Result)
		if r.Service != probe.Internode {
			continue
		}
		if r.Encryption != probe.TLS || r.Problem != "" {
			return false
		}
		refuses = true
	}
	return refuses
}

// factsOfLoss holds what follows if an agent's attempt on a protection gets through.
var factsOfLoss = map[string]Facts{
	nodeconfig.InternodeTLS:          {"internode_optional": true},
	nodeconfig.InternodeCertificates: {"internode_client_auth": false},
	nodeconfig.ClientTLS:             {"client_optional": true},
	nodeconfig.LoginsRequired:        {"login_required": false},
	nodeconfig.PermissionsChecked:    {"authorizer": nodeconfig.NoPermissions},
	nodeconfig.JMXClosed:             {"jmx_protected": false},
}

func (f Facts) addAttempts(attempts []*agentv1.ProtectionProof) {
	for _, p := range attempts {
		if p.Result != agentv1.ProtectionResult_PROTECTION_RESULT_LOST {
			continue
		}
		for fact, value := range factsOfLoss[p.Name] {
			f.Note(fact, value)
		}
	}
}

// acceptsApplications reports whether the internode port takes the certificate of an application. An attempt outweighs the running
// settings, and those outweigh the agent's finding, which comes from the files.
func acceptsApplications(i *agentv1.InstanceFacts) (accepts, known bool) {
	m := i.GetMigration()
	for _, p := range m.GetProofs().GetProofs() {
		if p.Name == nodeconfig.NodesOnly && p.Result != agentv1.ProtectionResult_PROTECTION_RESULT_UNSPECIFIED {
			return p.Result == agentv1.ProtectionResult_PROTECTION_RESULT_LOST, true
		}
	}

	isClosed := func(d *agentv1.Door) bool { return d.Name == nodeconfig.NodesOnly && d.Closed }
	if slices.ContainsFunc(m.GetDoors().GetDoors(), isClosed) {
		return false, true
	}

	awaitsRestart := m.GetRunning() != nil && m.GetRunning().GetPeerTrust() < m.GetFile().GetPeerTrust()
	isOpen := func(f *agentv1.Finding) bool { return f.Code == "internode-accepts-applications" }
	return awaitsRestart || slices.ContainsFunc(i.GetFindings(), isOpen), i.GetInternode() != nil || m.GetDoors() != nil
}

// LetsAnyoneIn reports whether a node is known to give its data to a client with neither a login nor a certificate.
func (f Facts) LetsAnyoneIn() bool {
	acceptsPlaintext := f["client_encryption"] == false || f["client_optional"] == true
	needsNoCertificate := f["client_auth"] == "false" || f["client_auth"] == "optional"
	return f["login_required"] == false && (acceptsPlaintext || needsNoCertificate)
}

type observedPort struct {
	address string
	probe.Result
}

// unpackPorts has an entry for both of Cassandra's ports. Its address is empty if the agent has no result.
func unpackPorts(o *agentv1.Observation) map[probe.Service]observedPort {
	unknown := observedPort{Result: probe.Result{Encryption: probe.Unknown}}
	ports := map[probe.Service]observedPort{probe.CQL: unknown, probe.Internode: unknown}
	for _, p := range o.GetPorts() {
		r := probe.Unpack(p.Result)
		ports[r.Service] = observedPort{p.Address, r}
	}
	return ports
}

// ObservedPort returns an empty address if the agent has no result for the service.
func ObservedPort(o *agentv1.Observation, service probe.Service) (address string, r probe.Result) {
	p := unpackPorts(o)[service]
	return p.address, p.Result
}

// OfPort leaves out a list that shows no weakness unless the probe has tried every weak choice.
func OfPort(address string, r probe.Result) Facts {
	f := Facts{"address": address, "service": string(r.Service)}
	if a, err := netip.ParseAddrPort(address); err == nil {
		f["port"] = int(a.Port())
	}
	if r.Encryption != probe.Unknown {
		f["tls"], f["plaintext"] = r.Encryption != probe.Plaintext, r.Encryption != probe.TLS
	}

	isOld := func(protocol string) bool { return !slices.Contains(modernProtocols, protocol) }
	if r.Exhaustive || slices.ContainsFunc(r.Protocols, isOld) {
		f["protocols"] = r.Protocols
	}
	if r.Exhaustive || len(r.WeakSuites) > 0 {
		f["weak_suites"] = r.WeakSuites
	}
	return f
}
