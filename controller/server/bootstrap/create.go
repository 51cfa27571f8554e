package bootstrap

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"time"

	"github.com/cassandra-security-manager/csm/controller/server/setup"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// unpublishedDir holds the files of a new system until they are in the Secret. While it exists, the system has never run.
const unpublishedDir = "unpublished"

// create makes a new system. It starts over after an interrupted attempt.
func (b *bootstrap) create(ctx context.Context) error {
	if err := b.requireNoSystem(ctx); err != nil {
		return err
	}
	if b.has(unpublishedDir) {
		for _, name := range []string{"identity", "kek", "raft", "snapshots", "state", unpublishedDir} {
			if err := os.RemoveAll(b.path(name)); err != nil {
				return err
			}
		}
	}
	if b.has("raft") || b.has("identity") {
		return b.systemExists("the data folder holds the remains of a controller")
	}
	if err := os.MkdirAll(b.path(unpublishedDir), 0o700); err != nil {
		return err
	}
	created, err := setup.Init(ctx, b.cfg, setup.InitOptions{Admin: "admin", Root: b.root, AdminOut: b.path(unpublishedDir, adminKey),
		RecoveryOut: b.path(unpublishedDir, recoveryKey), CSROut: b.path(unpublishedDir, requestKey)}, b.log)
	if err == nil {
		b.log.Info("created a system", "system", created.SystemID, "pin", created.Pin)
	}
	return err
}

func (b *bootstrap) requireNoSystem(ctx context.Context) error {
	if _, exists, err := b.kube.secretValue(ctx, b.secret, adminKey); err != nil {
		return err
	} else if exists {
		return b.systemExists("the Secret " + b.secret + " exists")
	}
	dialer := net.Dialer{Timeout: 3 * time.Second}
	for _, peer := range b.cfg.JoinPeers {
		if conn, err := dialer.DialContext(ctx, "tcp", peer); err == nil {
			conn.Close()
			return b.systemExists("a controller runs at " + peer)
		}
	}
	return nil
}

func (b *bootstrap) systemExists(evidence string) error {
	return fault.New(fault.Conflict, "system-exists", "no system was created, because %s", evidence).
		Do("to join the existing system, create the ConfigMap %s with its pin; to start a new one, remove what is left of it", b.configMap)
}

// publish moves the new system's secrets into the Secret, then records its pin. It can be repeated.
func (b *bootstrap) publish(ctx context.Context) error {
	files := map[string][]byte{}
	for _, key := range []string{adminKey, recoveryKey, requestKey} {
		content, err := os.ReadFile(b.path(unpublishedDir, key))
		if err == nil {
			files[key] = content
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	// A file is missing only if the removal below was interrupted.
	if files[adminKey] != nil && files[recoveryKey] != nil {
		chain, err := certificate.ReadCertificates(files[adminKey])
		if err != nil {
			return err
		}
		if err := b.kube.apply(ctx, "csm-controller", "Secret", b.secret, files); err != nil {
			return err
		}
		if err := b.kube.apply(ctx, "csm-controller", "ConfigMap", b.configMap, map[string]string{pinKey: identity.Pin(chain[len(chain)-1])}); err != nil {
			return err
		}
		b.log.Info("stored the administrator and the recovery share", "secret", b.secret)
	}
	return os.RemoveAll(b.path(unpublishedDir))
}
