package restart

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/yamledit"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// SecurityKeys are the security options of a cassandra.yaml as YAML values, by section and key. The section "" is the top level.
// They include store passwords, and never leave the node.
type SecurityKeys map[string]map[string]string

func securityKeys(data []byte) (SecurityKeys, error) {
	sections, kept := []string{""}, []string{}
	for _, p := range nodeconfig.AllProtections {
		if !slices.Contains(sections, p.Section) {
			sections = append(sections, p.Section)
		}
		kept = append(kept, p.TopKeys()...)
	}

	keys := SecurityKeys{}
	for _, section := range sections {
		entries, err := yamledit.Entries(data, section)
		if err != nil {
			return nil, notEditable(err.Error())
		}
		keys[section] = entries
	}

	maps.DeleteFunc(keys[""], func(key, _ string) bool { return !slices.Contains(kept, key) })
	return keys, nil
}

func (k SecurityKeys) encode() []byte {
	data, _ := json.MarshalIndent(k, "", "  ") // cannot fail for strings
	return data
}

// Digest identifies the keys to the helper. It is empty for nil.
func (k SecurityKeys) Digest() string {
	if k == nil {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256(k.encode()))
}

// recall returns data with the saved keys of each protection that want has and the file lacks. have are the settings of data.
func (k SecurityKeys) recall(data []byte, have, want nodeconfig.Settings) ([]byte, error) {
	if k == nil {
		return data, nil
	}
	present, err := securityKeys(data)
	if err != nil {
		return nil, err
	}

	for _, name := range have.Lacks(want.Protections()) {
		p := nodeconfig.ProtectionNamed(name)
		if data, err = k.write(data, p.Section, k.sectionKeys(p.Section, have, present)); err != nil {
			return nil, err
		}
		if data, err = k.write(data, "", p.TopKeys()); err != nil {
			return nil, err
		}
	}
	return data, nil
}

// sectionKeys selects all keys of a section that is turned off. A section that is still on keeps the stores that it names.
func (k SecurityKeys) sectionKeys(section string, have nodeconfig.Settings, present SecurityKeys) (keys []string) {
	on := map[string]bool{nodeconfig.InternodeSection: have.Internode.Mode != "none", nodeconfig.ClientSection: have.Client.Enabled}[section]

	switch {
	case section == "", len(k[section]) == 0:
	case !on:
		keys = slices.AppendSeq(slices.Sorted(maps.Keys(k[section])), maps.Keys(present[section]))
	case present[section]["truststore"] == "":
		keys = []string{"truststore", "truststore_password", "truststore_password_file"}
	}
	return keys
}

func (k SecurityKeys) write(data []byte, section string, keys []string) ([]byte, error) {
	present, err := yamledit.Entries(data, section)
	for _, key := range keys {
		if value := k[section][key]; err == nil && value != present[key] {
			data, err = yamledit.Set(data, section, key, value)
			present[key] = value
		}
	}
	return data, err
}
