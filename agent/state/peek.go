package state

import (
	"os"
	"path/filepath"

	"google.golang.org/protobuf/encoding/protojson"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// IdentityFile is the file that holds the identity of a state folder.
func IdentityFile(dir string) string { return filepath.Join(dir, "identity.json") }

// ReadIdentity returns the identity in a folder, or nil. Unlike Open it takes no lock and writes nothing.
func ReadIdentity(dir string) (*Identity, error) {
	var file identityFile
	there, err := (&Folder{dir: dir}).read("identity.json", &file)
	if err != nil || !there {
		return nil, err
	}
	id, err := file.open()
	if err != nil {
		return nil, unreadable("identity.json", dir, err)
	}
	return id, nil
}

// nextKeyFile holds the key of a join or renewal until its certificate is stored.
const nextKeyFile = "next.key"

// HasNextKey reports whether a join or renewal was begun in dir and not finished.
func HasNextKey(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, nextKeyFile))
	return err == nil
}

// ReadFreeze returns the freeze that is saved in a folder, or nil. Unlike Open it takes no lock and writes nothing.
func ReadFreeze(dir string) (*agentv1.Frozen, error) {
	var m memory
	if _, err := (&Folder{dir: dir}).read("state.json", &m); err != nil || len(m.Frozen) == 0 {
		return nil, err
	}

	frozen := &agentv1.Frozen{}
	return frozen, protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(m.Frozen, frozen)
}
