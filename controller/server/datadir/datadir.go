// Package datadir owns the data folder of a controller: what marks it as complete, and the controller's identity in it.
package datadir

import (
	"encoding/json"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/host/owner"
)

// Dir is the folder of one controller:
//
//	node.json    system and installation IDs; init and join write it last, so it marks a complete installation
//	kek/         the key-encryption key, sealed
//	identity/    the controller's sealed key and its certificate, the system bundle, and any cross-certificates;
//	             superseded.json if a recovery has stopped this controller
//	raft/ snapshots/ state/   see controller/platform/consensus and controller/platform/state
//	crls/        the newest signed revocation lists; a cache
//	vault-refused  hash of a secret ID that Vault refused, so that a restart does not send it again
//	reserve      disk space for a start on a full disk; see controller/platform/consensus/reserve
//	admin.sock   commands of the local administrator (csm-controller admin …)
type Dir string

// Installation is the content of node.json.
type Installation struct {
	SystemID string `json:"system_id"`
	NodeID   string `json:"node_id"`
	Name     string `json:"name"`
	// Rehearsal marks a copy that must not reach anything of its original.
	Rehearsal bool `json:"rehearsal,omitempty"`
}

// TrustDomain returns the SPIFFE trust domain of the system.
func (i Installation) TrustDomain() string { return i.SystemID + ".csm" }

// Path returns the path of a file in the folder.
func (d Dir) Path(parts ...string) string {
	return filepath.Join(append([]string{string(d)}, parts...)...)
}

// Socket returns the path of the local administrator's socket.
func (d Dir) Socket() string { return d.Path("admin.sock") }

// Running reports whether a controller runs on the folder.
func (d Dir) Running() bool {
	conn, err := net.DialTimeout("unix", d.Socket(), time.Second)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// Claim makes the folder for a new installation and refuses one that is in use.
func (d Dir) Claim() error {
	if err := d.free(); err != nil {
		return err
	}
	return d.furnish("", "identity", "kek")
}

// free returns an error if the folder holds an installation, complete or not.
func (d Dir) free() error {
	if err := owner.Check(string(d)); err != nil {
		return err
	}
	if _, err := os.Stat(d.Path("node.json")); err == nil {
		return fault.New(fault.Conflict, "already-initialised", "%s already holds a controller", d).
			Do("start it with `csm-controller run`; to replace it, first use `csm-controller reset-identity`")
	}
	entries, err := os.ReadDir(string(d))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fault.Wrap(err, fault.Invalid, "data-dir", "cannot read %s", d).Do("check its owner and mode")
	}
	for _, e := range entries {
		if e.Name() == "identity" || e.Name() == "raft" || e.Name() == "state" {
			return fault.New(fault.Conflict, "half-initialised", "%s contains %s of an incomplete installation", d, e.Name()).
				Do("remove the contents of %s and run the command again", d)
		}
	}
	return nil
}

// furnish creates the named subfolders; "" means the data folder itself.
func (d Dir) furnish(subs ...string) error {
	for _, sub := range subs {
		if err := os.MkdirAll(d.Path(sub), 0o700); err != nil {
			return fault.Wrap(err, fault.Invalid, "data-dir", "cannot make %s", d.Path(sub)).Do("check the owner of the folder above")
		}
	}
	return nil
}

// Installation reads node.json.
func (d Dir) Installation() (Installation, error) {
	var in Installation
	b, err := os.ReadFile(d.Path("node.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return in, fault.New(fault.NotFound, "not-initialised", "%s holds no controller", d).
			Do("run `csm-controller init` on the first controller, `csm-controller join` on the others")
	}
	if err == nil {
		err = json.Unmarshal(b, &in)
	}
	if err != nil || in.SystemID == "" || in.NodeID == "" || in.Name == "" {
		return in, fault.New(fault.Internal, "broken-installation", "%s cannot be read: %v", d.Path("node.json"), err).
			Do("restore it from a backup of the folder, or remove this controller from the system and join it again")
	}
	return in, nil
}

// InstallationOf reads node.json and returns an error if it belongs to a controller with another name.
func (d Dir) InstallationOf(name string) (Installation, error) {
	in, err := d.Installation()
	if err == nil && in.Name != name {
		return in, fault.New(fault.Refused, "wrong-name", "%s belongs to controller %q, the configuration says %q", d, in.Name, name).
			Do("correct name or data_dir in controller.yaml")
	}
	return in, err
}

// Finish writes node.json, which marks the installation as complete.
func (d Dir) Finish(in Installation) error {
	b, err := json.MarshalIndent(in, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Replace(d.Path("node.json"), append(b, '\n'), 0o600)
}

// CRLs is the folder of the saved revocation lists, in data_dir.
const CRLs = "crls"
