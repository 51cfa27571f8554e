//go:build linux && components

package hsmfaults

import (
	"context"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
)

// networkHSM is a SoftHSM token behind a server that can be killed.
type networkHSM struct{ *rudehsm.Network }

const (
	label = "ca"
	pin   = "123456"
)

func newNetworkHSM(dir string) (*networkHSM, error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	n, err := rudehsm.CreateNetwork(dir, label, pin)
	return &networkHSM{n}, err
}

// empty replaces the token by a new one of the same label that holds nothing; restore brings the keys back, as from a backup.
func (h *networkHSM) empty() error {
	h.Kill()
	if err := os.Rename(filepath.Join(h.Dir, "tokens"), filepath.Join(h.Dir, "backup")); err != nil {
		return err
	}
	fresh, err := os.MkdirTemp(h.Dir, "fresh-")
	if err != nil {
		return err
	}
	if _, err := rudehsm.Create(fresh, label, pin); err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(fresh, "tokens"), filepath.Join(h.Dir, "tokens")); err != nil {
		return err
	}
	return h.Start()
}

func (h *networkHSM) restore(context.Context) error {
	h.Kill()
	if err := os.RemoveAll(filepath.Join(h.Dir, "tokens")); err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(h.Dir, "backup"), filepath.Join(h.Dir, "tokens")); err != nil {
		return err
	}
	return h.Start()
}
