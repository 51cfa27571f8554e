package restart

import (
	"bytes"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/yamledit"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/peerca"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// paths returns the files that a node chooses for a migration.
func (s Site) paths(inst *cassandra.Instance) nodeconfig.Paths {
	p := nodeconfig.Paths{StoreFolder: s.StoreFolder}
	p.Keystore, p.Truststore = inst.OrdinaryFiles()
	if store := inst.UnnamedClientTrust(); store != nil {
		p.ClientTruststore = store.TruststorePath
	}
	return p
}

// edited returns cassandra.yaml with the wanted settings. password protects new stores. It reads the result as Cassandra
// would, and refuses it unless it has those settings and the agent can create its stores.
func (s Site) edited(data []byte, want nodeconfig.Settings, password string) ([]byte, error) {
	inst, err := s.Read.Parse(s.Config, data)
	if err != nil {
		return nil, err
	}
	have := inst.Settings()
	if have == nil {
		return nil, notEditable("a TLS section is not understood")
	}
	if err := nodeconfig.Check(*have, want); err != nil {
		return nil, err
	}
	switch plain, err := withoutOverrides(data, inst, want); {
	case err != nil:
		return nil, err
	case !bytes.Equal(plain, data):
		return s.edited(plain, want, password)
	}
	want.JVM = have.JVM // those are in another file
	out := data
	changes := nodeconfig.Changes(*have, want, s.paths(inst))
	if inst.HasOutboundKeystore() && have.Internode.AcceptsTLS() {
		changes = peerca.WithOutboundKeystore(changes)
	}
	for _, c := range changes {
		if c.Password {
			if c.To = passwordFor(inst, data, out, c, password); c.To == "" {
				continue
			}
		}
		if out, err = yamledit.Set(out, c.Section, c.Key, c.To); err != nil {
			return nil, err
		}
	}
	if out, err = s.withoutUnusedKeys(out, inst, want); err != nil {
		return nil, err
	}
	if out, err = withAuditRetention(out, inst.AuditOptions, want); err != nil {
		return nil, err
	}
	if want.Client.AcceptsTLS() && !have.Client.AcceptsTLS() && s.hasMedusa() {
		if out, err = withCQLPort(out, inst); err != nil {
			return nil, err
		}
	}
	after, err := s.Read.Parse(s.Config, out)
	if err != nil {
		return nil, err
	}
	if !nodeconfig.Same(after.Settings(), &want) {
		return nil, notEditable("Cassandra would compute other settings from the edited file")
	}
	for _, f := range after.Findings {
		if f.Blocks && !slices.ContainsFunc(inst.Findings, func(old cassandra.Finding) bool { return old.Blocks && old.Code == f.Code }) {
			return nil, errBlocked(f.Message, f.Remedy)
		}
	}
	return out, nil
}

// withoutOverrides removes the options that would take a wanted protection away again.
func withoutOverrides(data []byte, inst *cassandra.Instance, want nodeconfig.Settings) (_ []byte, err error) {
	for _, o := range inst.Overrides() {
		if isWanted, _ := want.Has(o.Protection); isWanted && err == nil {
			data, err = yamledit.Set(data, o.Section, o.Key, "")
		}
	}
	return data, err
}

// withoutUnusedKeys removes the keys that would keep Cassandra from using the new stores of a section that had no TLS.
func (s Site) withoutUnusedKeys(data []byte, inst *cassandra.Instance, want nodeconfig.Settings) ([]byte, error) {
	for _, c := range nodeconfig.Changes(*inst.Settings(), want, s.paths(inst)) {
		if c.Key != "keystore" || c.From != "" {
			continue
		}
		section, keys := &inst.Client, []string{}
		if c.Section == nodeconfig.InternodeSection {
			section, keys = &inst.Internode, []string{"outbound_keystore", "outbound_keystore_password", "outbound_keystore_password_file"}
		}
		if section.UsesPEMFiles() {
			keys = append(keys, "ssl_context_factory")
		}
		for _, key := range keys {
			out, err := yamledit.Set(data, c.Section, key, "")
			if err != nil {
				return nil, err
			}
			if !s.ManageYAML && !bytes.Equal(out, data) {
				return nil, errBlocked(key+" would keep Cassandra from using the new stores", "remove it from "+c.Section)
			}
			data = out
		}
	}
	return data, nil
}

// passwordFor returns the YAML value of a password key, or "" to leave the key alone. A file that exists keeps its password.
func passwordFor(inst *cassandra.Instance, before, after []byte, c nodeconfig.KeyChange, fresh string) string {
	if store := inst.UnnamedClientTrust(); store != nil && c.Section == nodeconfig.ClientSection {
		if store.TruststorePassword == nil {
			return ""
		}
		return nodeconfig.Quote(string(store.TruststorePassword))
	}
	file := strings.TrimSuffix(c.Key, "_password")
	path := yamledit.Get(after, c.Section, file)
	if yamledit.Get(before, c.Section, file) == path && yamledit.Get(before, c.Section, c.Key) != "" {
		return ""
	}

	// After a rollback, the sections still name their stores. A peer store has the password of the store that it is named after.
	_, ordinary := nodeconfig.SplitPeerFile(path)
	for _, section := range []string{nodeconfig.ClientSection, nodeconfig.InternodeSection} {
		_, named := nodeconfig.SplitPeerFile(yamledit.Get(before, section, file))
		password := yamledit.Get(before, section, c.Key)
		if named == ordinary && password != "" {
			return nodeconfig.Quote(password)
		}
	}
	return nodeconfig.Quote(fresh)
}

func notEditable(why string) error {
	return fault.New(fault.Refused, "yaml-not-editable", "cannot edit cassandra.yaml: %s", why).
		Do("run `csm-agent inspect` on the node and correct what it finds")
}
