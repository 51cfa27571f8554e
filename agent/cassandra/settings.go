package cassandra

import (
	"bytes"
	"cmp"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Settings returns the options that a migration changes, or nil if a TLS section is not understood.
func (i *Instance) Settings() *nodeconfig.Settings {
	n, c := &i.Internode, &i.Client
	if n.Unknown || c.Unknown {
		return nil
	}

	s := i.options
	s.JVM, s.Access.AuditLog = i.Launch.File, i.AuditOptions.writes()
	s.Internode = nodeconfig.Internode{Mode: n.Mode, Optional: n.Optional, OptionalUnset: n.Fallback && !n.Optional,
		ClientAuth: n.ClientAuth, VerifyEndpoints: n.EndpointVerification, Peers: i.PeerTrust()}
	s.Client = nodeconfig.Client{Enabled: c.Enabled, Optional: c.Optional || c.Enabled && i.OtherPorts.SecondCQL != 0, ClientAuth: c.ClientAuth}
	return &s
}

// The longest values of an option that an agent reports, in bytes.
const maxClass, maxConstant = 120, 12

func readOptions(top *snakeyaml.Mapping) (s nodeconfig.Settings) {
	for _, o := range nodeconfig.Options {
		value := clip.Bytes(strings.ToUpper(top.Text(o.Key, o.Unset)), maxConstant)
		if o.IsClass {
			class, _, _ := top.Class(o.Key)
			value = clip.Bytes(cmp.Or(strings.TrimPrefix(class, authPackage), o.Unset), maxClass)
		}
		o.Set(&s, value)
	}
	return s
}

// UnnamedClientTrust returns the store of the CQL port if the client section does not name its truststore and password.
// That is harmless until the port asks for certificates. It returns nil otherwise.
func (i *Instance) UnnamedClientTrust() *Store {
	for _, s := range i.Stores {
		if servesClients(s.Name) && !i.Client.loadsTrust() &&
			(i.Client.truststore != s.TruststorePath || !bytes.Equal(i.Client.truststorePw, s.TruststorePassword)) {
			return s
		}
	}
	return nil
}

// MarkDormant marks the stores that cassandra.yaml names, but that a Cassandra with these settings does not serve.
func (i *Instance) MarkDormant(running nodeconfig.Settings) {
	i.Loaded = &running
	for _, s := range i.Stores {
		servesNodes := s.Name != StoreClient && s.PeerTrust() == i.PeerTrust()
		s.Dormant = servesNodes && (!running.Internode.AcceptsTLS() || running.Internode.Peers != s.PeerTrust()) ||
			servesClients(s.Name) && !running.Client.AcceptsTLS()
	}
}

// Parse is Read for content that is not on disk yet. path must be absolute.
func (o Options) Parse(path string, data []byte) (*Instance, error) {
	i, _, err := o.parse(path, data)
	return i, err
}

// UsesPEMFiles reports whether the section reads PEM, and has neither key nor anchors in cassandra.yaml itself.
func (s *Section) UsesPEMFiles() bool { return s.Factory == FactoryPEM && !s.inline && !s.inlineTrust }

// RunningAuthenticator returns the authenticator in force. Between an edit and the restart it differs from the file's.
func (i *Instance) RunningAuthenticator() string {
	if i.Loaded != nil {
		return i.Loaded.Authenticator
	}
	return i.Authenticator
}

// RunningClientAuth is require_client_auth of the CQL port as Cassandra loaded it, or else as the file has it.
func (i *Instance) RunningClientAuth() string {
	if i.Loaded != nil {
		return i.Loaded.Client.ClientAuth
	}
	return i.Client.ClientAuth
}
