package restart

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// keysSuffix ends the name of the file beside cassandra.yaml in which the helper keeps its own SecurityKeys. Root must not take
// paths or classes from the agent's copy.
const keysSuffix = ".csm-protected"

// Recall is what the agent knows of the node beyond its files. The zero value selects no saved keys.
type Recall struct {
	// Digest selects the saved keys that an edit starts from.
	Digest string `json:"digest,omitempty"`
	// Needed is true if an edit without the keys would give the node other stores than its own.
	Needed bool `json:"needed,omitempty"`
	// OwnJMX is true if JMX is closed without CSM's line in cassandra-env.sh.
	OwnJMX bool `json:"ownJmx,omitempty"`
}

// Remember implements Host.
func (s Site) Remember(_ context.Context, digest string) error {
	path, err := resolve(s.Config)
	if err != nil {
		return err
	}
	if digest == "" {
		if err := os.Remove(path + keysSuffix); !errors.Is(err, fs.ErrNotExist) {
			return unwritable(err, path+keysSuffix)
		}
		return nil
	}

	data, err := readFile(path)
	if err != nil {
		return err
	}
	keys, err := securityKeys(data)
	if err != nil {
		return err
	}
	if keys.Digest() != digest {
		return fault.New(fault.Stale, "helper-refused", "%s has changed since the agent read it", path)
	}
	if err := atomicfile.Replace(path+keysSuffix, keys.encode(), 0o600); err != nil {
		return unwritable(err, path+keysSuffix)
	}
	return s.recordOwnJMX(data)
}

// readKeys returns nil if the file is missing or damaged.
func readKeys(path string) (keys SecurityKeys) {
	if data, err := readFile(path); err != nil || json.Unmarshal(data, &keys) != nil {
		return nil
	}
	return keys
}

// recalled returns data, the content of the file at path, with the helper's saved keys.
func (s Site) recalled(path string, data []byte, want nodeconfig.Settings, from Recall) ([]byte, error) {
	keys := readKeys(path + keysSuffix)
	if keys.Digest() != from.Digest {
		if !from.Needed {
			return data, nil
		}
		return nil, fault.New(fault.Refused, "no-yaml-copy", "cannot bring back the node's stores: %s is missing or outdated", path+keysSuffix).
			Do("copy the options from %s in the agent's state folder into cassandra.yaml", keysFile)
	}

	have, err := s.settingsOf(data)
	if err != nil {
		return nil, err
	}
	return keys.recall(data, have, want)
}

func (s Site) settingsOf(data []byte) (nodeconfig.Settings, error) {
	inst, err := s.Read.Parse(s.Config, data)
	if err != nil {
		return nodeconfig.Settings{}, err
	}
	if inst.Settings() == nil {
		return nodeconfig.Settings{}, notEditable("a TLS section is not understood")
	}
	return *inst.Settings(), nil
}
