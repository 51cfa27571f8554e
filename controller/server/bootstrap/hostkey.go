package bootstrap

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"

	"github.com/cassandra-security-manager/csm/controller/keys/hostkey"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

const hostKeySize = 32

func (b *bootstrap) hostKey() hostkey.Key { return hostkey.Key{DataDir: b.cfg.DataDir} }

// lacksHostKey reports whether this pod has yet to fetch its host key.
func (b *bootstrap) lacksHostKey() bool {
	_, err := os.Lstat(b.hostKey().FileIn(hostkey.Folder))
	return b.sealSecret != "" && err != nil
}

// fetchHostKey copies this controller's host key from the Secret into the pod's memory. A new key is used only after it was read back.
func (b *bootstrap) fetchHostKey(ctx context.Context) error {
	key, _, err := b.kube.secretValue(ctx, b.sealSecret, b.cfg.Name)
	if err == nil && len(key) == 0 {
		key, err = b.createHostKey(ctx)
	}
	if err != nil {
		return err
	}
	defer clear(key)

	if len(key) != hostKeySize {
		return fault.New(fault.Invalid, "bad-master-key", "%s in the Secret %s does not hold %d bytes", b.cfg.Name, b.sealSecret, hostKeySize).
			Do("restore that Secret")
	}
	if err := atomicfile.Create(b.hostKey().FileIn(hostkey.Folder), key, 0o600); err != nil {
		return fmt.Errorf("write the host key: %w", err)
	}
	return nil
}

func (b *bootstrap) createHostKey(ctx context.Context) ([]byte, error) {
	if _, err := datadir.Dir(b.cfg.DataDir).ReadKey(); b.installed() && err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, hostkey.ReasonMissing, "the Secret %s lacks the host key of %s", b.sealSecret, b.cfg.Name).
			Do("restore that Secret; or delete this pod's volume, so that it joins again (docs/runbooks/controller-lost.md)")
	}

	key := make([]byte, hostKeySize)
	_, _ = rand.Read(key) // never fails (crypto/rand, Go 1.24)
	defer clear(key)

	// Each controller is a field manager of its own, so that none removes the keys of the others.
	if err := b.kube.apply(ctx, b.cfg.Name, "Secret", b.sealSecret, map[string][]byte{b.cfg.Name: key}); err != nil {
		return nil, err
	}
	stored, _, err := b.kube.secretValue(ctx, b.sealSecret, b.cfg.Name)
	return stored, err
}
