package hostsecrets

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// moveLeftovers moves recovery shares out of the data folder, and the keys of installations that reset-identity has set aside.
func (k *keeper) moveLeftovers() error {
	dir := datadir.Dir(k.env.DataDir)
	setAside, _ := filepath.Glob(dir.Path("aside-*", "kek", "master.key")) // the pattern is well-formed
	leftovers := append(datadir.SharesIn(dir.Path()), setAside...)
	if len(leftovers) == 0 {
		return nil
	}

	folder, ok := k.key.LastingFolder()
	if !ok {
		return nil
	}
	for _, from := range leftovers {
		to, err := move(from, folder, strings.ReplaceAll(strings.TrimPrefix(from, dir.Path()+"/"), "/", "-"))
		if err != nil {
			return fmt.Errorf("move %s out of the data folder: %w", from, err)
		}
		k.env.Logger.Info("moved a secret out of the data folder", "from", from, "to", to)
	}
	return nil
}

// move names the new file by its content too, so that it can be repeated, and never replaces another secret.
func move(from, folder, name string) (to string, err error) {
	secret, err := os.ReadFile(from)
	if err != nil {
		return "", err
	}
	defer clear(secret)

	sum := sha256.Sum256(secret)
	to = filepath.Join(folder, fmt.Sprintf("%x-%s", sum[:4], name))
	if err := atomicfile.Replace(to, secret, 0o600); err != nil {
		return "", err
	}
	return to, os.Remove(from)
}

// storeShares gives all controllers a share that lies on this one, so that it outlasts this host until a person has it.
func (k *keeper) storeShares(ctx context.Context) error {
	if !k.Keyring.Unsealed() {
		return nil
	}

	for _, path := range datadir.Dir(k.env.DataDir).Shares() {
		line, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist) {
			continue
		}

		share := keyring.NewSecret(line)
		if err == nil {
			err = k.Keyring.StoreFoundShare(ctx, share)
		}
		if share.Zero(); err != nil {
			return fmt.Errorf("store the recovery share in %s: %w", path, err)
		}
	}
	return nil
}
