package node

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/scan"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// inventory is the part of the main loop that searches the host for certificates.
type inventory struct {
	*instance
	next time.Time
	seen [sha256.Size]byte
	told bool
	// files is a hash of the state of the watched files at the last scan.
	files [sha256.Size]byte
	// cut describes what the last scan left out; nil if it was complete.
	cut *agentv1.Finding
}

// maxInventory bounds one message, in certificates and in bytes (grpc refuses 4 MiB).
const (
	maxInventory      = 2000
	maxInventoryBytes = 3 << 20
)

// scan searches for certificates periodically, after a store changed, and on request. It reports the result if it has
// changed or was requested.
func (inv *inventory) scan(ctx context.Context) {
	now := inv.o.Clock.Now()
	inv.mu.Lock()
	connected, asked := inv.online.Connected, inv.wantScan
	inv.mu.Unlock()
	files := inv.filesHash()
	if !connected || !asked && now.Before(inv.next) && files == inv.files {
		return
	}
	found, err := inv.find(ctx)
	if err != nil {
		return
	}
	inv.next, inv.files = now.Add(inv.o.Config.Scan.Every), files
	sum := inventorySum(found)
	if inv.told && sum == inv.seen && !asked {
		return
	}
	err = inv.call(ctx, callFor, func(ctx context.Context, c agentv1.AgentServiceClient) error {
		_, err := c.ReportInventory(ctx, &agentv1.ReportInventoryRequest{Found: found})
		return err
	})
	if err != nil {
		inv.log.Warn("the inventory was not accepted", "error", err)
		inv.next = now.Add(time.Minute)
		return
	}
	inv.seen, inv.told = sum, true
	inv.mu.Lock()
	inv.wantScan = false
	inv.mu.Unlock()
	inv.log.Info("inventory reported", "certificates", len(found))
}

func (inv *inventory) filesHash() [sha256.Size]byte {
	h := sha256.New()
	for _, f := range inv.stores {
		h.Write(f.KeystoreSha256)
		h.Write(f.TruststoreSha256)
		h.Write([]byte{0})
	}
	return [sha256.Size]byte(h.Sum(nil))
}

func inventorySum(found []*agentv1.FoundCertificate) [sha256.Size]byte {
	h := sha256.New()
	for _, f := range found {
		h.Write([]byte(f.Path + "\x00" + f.Entry + "\x00" + f.Format + "\x00" + f.Owner + "\x00" + itoa(int64(f.Mode))))
		h.Write(f.Der)
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// find returns the certificates in the store folders, beside cassandra.yaml, and under the configured roots.
func (inv *inventory) find(ctx context.Context) ([]*agentv1.FoundCertificate, error) {
	r, err := scan.Files(ctx, ScanRoots(inv.o.Config, inv.o.Instance, inv.inst), ScanOptions(inv.o.Config, inv.inst, inv.o.Clock.Now()))
	if err != nil {
		return nil, err
	}
	var out []*agentv1.FoundCertificate
	told := worth(r.Found)
	inv.cut = cutFinding(r, len(told))
	if f := inv.cut; f != nil {
		inv.log.Warn(f.Message)
	}
	for _, f := range told {
		out = append(out, &agentv1.FoundCertificate{Der: f.DER, Path: clip.Bytes(f.Path, 1024), Entry: clip.Bytes(f.Entry, 256),
			Format: f.Format, HasPrivateKey: f.HasPrivateKey, Mode: uint32(f.Mode), Owner: clip.Bytes(f.Owner, 128)})
	}
	for _, u := range r.Unread {
		inv.log.Debug("scan skipped a file", "path", u.Path, "reason", u.Reason)
	}
	return out, nil
}

// worth returns the certificates that fit into one message: all of them, or the most urgent.
func worth(found []scan.Found) []scan.Found {
	fits := func() int {
		size := 0
		for i, f := range found {
			if size += len(f.DER) + len(f.Path) + 256; i >= maxInventory || size > maxInventoryBytes {
				return i
			}
		}
		return len(found)
	}
	if fits() < len(found) {
		scan.WorstFirst(found)
	}
	return found[:fits()]
}

// cutFinding says what a scan left out; nil when nothing. Pure.
func cutFinding(r scan.Result, told int) *agentv1.Finding {
	f := &agentv1.Finding{Code: "scan-incomplete", Severity: "warning",
		Remedy: "name only the folders that matter in scan.roots of agent.yaml"}
	switch all := len(r.Found) + r.Left; {
	case told < all:
		f.Message = fmt.Sprintf("the list of found certificates is incomplete: there are %d or more, and the %d most urgent are told",
			all, told)
	case r.Truncated:
		f.Message = fmt.Sprintf("the search for certificates is incomplete: it ends after %d files, and %d folders deep",
			scan.MaxFiles, scan.MaxDepth)
	default:
		return nil
	}
	return f
}

// ScanRoots are the files and folders in which certificates are looked for; inst may be nil.
func ScanRoots(conf config.Config, in config.Instance, inst *cassandra.Instance) []string {
	roots := append(slices.Clone(conf.Scan.Roots), filepath.Dir(in.Config))
	if inst != nil {
		for _, s := range inst.Stores {
			roots = append(roots, s.KeystorePath, s.TruststorePath)
		}
	}
	roots = slices.DeleteFunc(roots, func(s string) bool { return s == "" })
	slices.Sort(roots)
	return slices.Compact(roots)
}

// ScanOptions returns options with the passwords of the stores in cassandra.yaml. They skip the agent's state folder,
// whose copies of old stores are not in use.
func ScanOptions(conf config.Config, inst *cassandra.Instance, now time.Time) scan.Options {
	o := scan.Options{Now: now, Skip: func(path string) bool {
		return path == conf.StateDir || strings.HasPrefix(path, conf.StateDir+string(filepath.Separator))
	}}
	if inst != nil {
		for _, s := range inst.Stores {
			o.Passwords = append(o.Passwords, s.KeystorePassword, s.TruststorePassword)
		}
	}
	return o
}
