package cassandra

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const serverPrefix, clientPrefix = cql.ServerOptions, cql.ClientOptions

// Security holds the security options that only a restart changes, by their names in system_views.settings. It has no secret.
type Security map[string]string

func (r *reader) security(top *snakeyaml.Mapping) {
	n, c := &r.inst.Internode, &r.inst.Client
	if n.Unknown || c.Unknown {
		return
	}
	s := Security{serverPrefix + "internode_encryption": n.Mode, clientPrefix + "enabled": strconv.FormatBool(c.Enabled),
		serverPrefix + "require_endpoint_verification": strconv.FormatBool(n.EndpointVerification)}
	for prefix, section := range map[string]*Section{serverPrefix: n, clientPrefix: c} {
		s[prefix+"optional"] = strconv.FormatBool(section.Optional || section.Fallback)
		s[prefix+"require_client_auth"] = section.ClientAuth
		suites, _ := snakeyaml.AsMapping(top.Get(strings.TrimSuffix(prefix, "."))).List("cipher_suites")
		s[prefix+"cipher_suites"], s[prefix+"accepted_protocols"] = strings.Join(suites, ","), strings.Join(section.Protocols, ",")
	}
	for name, unset := range cql.DefaultClasses {
		class, _, _ := top.Class(name)
		s[name] = cmp.Or(strings.TrimPrefix(class, authPackage), unset)
	}
	r.inst.Security = s

}

// SecurityFromTable picks the options from the rows of system_views.settings. It returns nil if one is missing, as in 4.0.
func SecurityFromTable(rows cql.Settings) Security {
	s := Security{}
	for _, name := range cql.TLSSwitches {
		if s[name] = rows.Switch(name); s[name] == "" {
			return nil
		}
	}
	for name := range cql.DefaultClasses {
		s[name] = rows.Class(name)
	}
	return s
}

// Differences returns the sorted names of the options that both know and that differ.
func (s Security) Differences(other Security) (names []string) {
	// With TLS off, optional follows from whether a keystore existed at the start, and not from the file alone.
	implicit := map[string]bool{serverPrefix + "optional": s[serverPrefix+"internode_encryption"] == "none",
		clientPrefix + "optional": s[clientPrefix+"enabled"] == "false"}
	for name, value := range s {
		if v, known := other[name]; known && v != value && !implicit[name] {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Proto converts to the protocol message. It returns nil for nil.
func (s Security) Proto() *agentv1.SecuritySettings {
	if s == nil {
		return nil
	}
	on := func(name string) bool { return s[name] == "true" }
	return &agentv1.SecuritySettings{Authenticator: clip.Bytes(s["authenticator"], 120), Authorizer: clip.Bytes(s["authorizer"], 120),
		NetworkAuthorizer:   clip.Bytes(s["network_authorizer"], 120),
		InternodeEncryption: clip.Bytes(s[serverPrefix+"internode_encryption"], 12), InternodeOptional: on(serverPrefix + "optional"),
		InternodeClientAuth:  on(serverPrefix + "require_client_auth"),
		EndpointVerification: on(serverPrefix + "require_endpoint_verification"), ClientEnabled: on(clientPrefix + "enabled"),
		ClientOptional: on(clientPrefix + "optional"), ClientAuth: clip.Bytes(s[clientPrefix+"require_client_auth"], 12)}
}
