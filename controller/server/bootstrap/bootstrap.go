// Package bootstrap prepares the data folder of a controller in a Kubernetes StatefulSet: the first controller creates
// the system, and the others join it.
//
// A ConfigMap records that the system exists, and holds its pin. A Secret holds the first administrator's credential,
// with which a new controller makes its own join token and approves its own key. The package keeps one invariant: it
// never creates a system while the ConfigMap, the Secret or a running controller shows that there is one.
package bootstrap

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Keys of the Secret and the ConfigMap.
const (
	adminKey    = "admin.pem"
	recoveryKey = "recovery.key"
	requestKey  = "issuer.csr"
	pinKey      = "pin"
)

const retryEvery = 2 * time.Second

type bootstrap struct {
	first, configMap, secret, sealSecret, api, root, accountDir string

	cfg  settings.Config
	kube *kubernetes
	log  *slog.Logger
}

// Command returns `csm-controller bootstrap`. load reads controller.yaml.
func Command(load func(*cobra.Command) (settings.Config, error)) *cobra.Command {
	var b bootstrap
	c := &cobra.Command{Use: "bootstrap", Short: "Create or join a system from a Kubernetes pod", Args: cobra.NoArgs,
		Long: "The Helm chart runs bootstrap before each start. The controller that --first names creates the system, and stores the first\n" +
			"administrator and the recovery share in a Secret. The others join with that administrator's credential.\n" +
			"If the data folder holds a controller already, bootstrap only fetches its host key.",
		Example: "  csm-controller bootstrap --first csm-0 --config-map csm-system --secret csm-admin --api csm:9640"}
	f := c.Flags()
	f.StringVar(&b.first, "first", "", "name of the controller that creates the system; empty if it exists elsewhere")
	f.StringVar(&b.configMap, "config-map", "", "ConfigMap that records the system's pin")
	f.StringVar(&b.secret, "secret", "", "Secret that holds the administrator's credential")
	f.StringVar(&b.sealSecret, "seal-secret", "", "Secret that holds the host key of each controller")
	f.StringVar(&b.api, "api", "", "address of the controllers' API, host:port")
	f.StringVar(&b.root, "root", "lab", "first CA, as for init")
	f.StringVar(&b.accountDir, "service-account-dir", "/var/run/secrets/kubernetes.io/serviceaccount", "folder with token, ca.crt and namespace")
	for _, name := range []string{"first", "config-map", "secret", "api"} {
		_ = c.MarkFlagRequired(name)
	}
	c.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		if b.cfg, err = load(cmd); err != nil {
			return err
		}
		if b.log, err = b.cfg.Log.Logger(term.Of(cmd).Err); err != nil {
			return err
		}
		if err := makeBackupFolder(b.cfg); err != nil {
			return err
		}
		return b.run(cmd.Context())
	}
	return c
}

func (b *bootstrap) run(ctx context.Context) (err error) {
	if err := restrictModes(b.cfg.DataDir); err != nil {
		return err
	}
	if b.installed() && !b.has(unpublishedDir) && !b.lacksHostKey() {
		return nil
	}
	if b.kube, err = inCluster(b.accountDir); err != nil {
		return err
	}
	for logged := ""; ; {
		err := b.attempt(ctx)
		if !fault.Is(err, fault.Unavailable) && !fault.Is(err, fault.Unknown) {
			return err
		}
		if f := fault.From(err); f.Reason != logged {
			b.log.Info("waiting", "reason", f.Error())
			logged = f.Reason
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(retryEvery):
		}
	}
}

func (b *bootstrap) attempt(ctx context.Context) error {
	if b.lacksHostKey() {
		if err := b.fetchHostKey(ctx); err != nil {
			return err
		}
	}
	if b.installed() {
		return b.publish(ctx)
	}
	pin, exists, err := b.kube.configMapValue(ctx, b.configMap, pinKey)
	switch {
	case err != nil:
		return err
	case exists:
		return b.join(ctx, pin)
	case b.first == "":
		return fault.New(fault.Unavailable, "no-pin", "the ConfigMap %s must hold the pin of the system to join", b.configMap).
			Do("run `kubectl create configmap %s --from-file=%s`", b.configMap, pinKey)
	case b.cfg.Name != b.first:
		return fault.New(fault.Unavailable, "no-system", "%s has not created the system yet", b.first).Do("read the log of %s", b.first)
	}
	if err := b.create(ctx); err != nil {
		return err
	}
	return b.publish(ctx)
}

func (b *bootstrap) installed() bool { return b.has("node.json") }

func (b *bootstrap) path(parts ...string) string {
	return filepath.Join(b.cfg.DataDir, filepath.Join(parts...))
}

// has treats an entry that cannot be examined as present, so that nothing is created over it.
func (b *bootstrap) has(name string) bool {
	_, err := os.Lstat(b.path(name))
	return !errors.Is(err, fs.ErrNotExist)
}

// restrictModes undoes the group access that Kubernetes adds when it mounts a volume with fsGroup. A controller refuses
// a key file that its group can read.
func restrictModes(dataDir string) error {
	files, err := filepath.Glob(filepath.Join(dataDir, "kek", "*"))
	for _, file := range files {
		if info, problem := os.Lstat(file); problem == nil && info.Mode().IsRegular() {
			err = errors.Join(err, os.Chmod(file, 0o600))
		}
	}
	return err
}
