package restart

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// keysFile, in the state folder, holds the SecurityKeys of the last cassandra.yaml that had the required protections.
const keysFile = "protected-keys.json"

// Keys returns the saved security options, or nil.
func (r *Runner) Keys() SecurityKeys { return r.keys }

func (r *Runner) readConfig() ([]byte, nodeconfig.Settings, error) {
	path, err := filepath.EvalSymlinks(r.Site.Config)
	if err != nil {
		return nil, nodeconfig.Settings{}, fault.Wrap(err, fault.NotFound, "no-cassandra-yaml", "cannot read %s", r.Site.Config)
	}
	data, err := readFile(path)
	if err != nil {
		return nil, nodeconfig.Settings{}, err
	}

	settings, err := r.Site.settingsOf(data)
	return data, settings, err
}

// SaveKeys saves the security options of cassandra.yaml if it has the required protections.
func (r *Runner) SaveKeys(required []string) error {
	// A repair before a start may run as root, and must not be the one that creates this file.
	if _, err := r.storePassword(); err != nil {
		return fmt.Errorf("create the store password: %w", err)
	}

	data, have, err := r.readConfig()
	if err != nil || len(have.Lacks(required)) > 0 {
		return err
	}
	keys, err := securityKeys(data)
	if err != nil || keys.Digest() == r.keys.Digest() {
		return err
	}

	if err := atomicfile.Replace(filepath.Join(r.Dir, keysFile), keys.encode(), 0o600); err != nil {
		return fmt.Errorf("save the security options: %w", err)
	}
	r.keys = keys
	return nil
}

// ForgetKeys removes the saved security options.
func (r *Runner) ForgetKeys() error {
	if r.keys == nil {
		return nil
	}
	r.keys = nil
	return os.Remove(filepath.Join(r.Dir, keysFile))
}

// ShareKeys makes the helper's copy of the security options equal to the agent's.
func (r *Runner) ShareKeys(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, helperFor)
	defer cancel()
	return r.Host.Remember(ctx, r.keys.Digest())
}

// raise returns cassandra.yaml with the saved keys, and the settings that give it the required protections.
func (r *Runner) raise(required []string, model nodeconfig.Settings) (data []byte, want nodeconfig.Settings, err error) {
	data, have, err := r.readConfig()
	if err == nil {
		data, err = r.keys.recall(data, have, have.Raised(required, model))
	}
	if err == nil {
		have, err = r.Site.settingsOf(data)
	}

	want = have.Raised(required, model)

	// A new node may come with logins. It has no saved keys, because it never had all protections.
	if want.HasLogins() && (!have.HasLogins() || r.keys == nil) {
		want.AuthReads = authreads.Inherit(want.AuthReads, model.AuthReads)
	}
	if err == nil && r.isStoragePort(data, model.SSLStoragePort) { // the cluster has the stage restore-port
		want.SSLStoragePort = model.SSLStoragePort
	}
	return data, want, err
}

func (r *Runner) isStoragePort(yaml []byte, port string) bool {
	inst, err := r.Site.Read.Parse(r.Site.Config, yaml)
	return err == nil && port == strconv.Itoa(int(inst.StoragePort)) && port != nodeconfig.Shipped().SSLStoragePort
}

// Repaired returns what Repair would write.
func (r *Runner) Repaired(required []string, model nodeconfig.Settings) ([]byte, error) {
	data, want, err := r.raise(required, model)
	if err != nil {
		return nil, err
	}
	password, err := r.storePassword()
	if err != nil {
		return nil, fmt.Errorf("read the store password: %w", err)
	}
	if data, err = r.Site.edited(data, want, password); err != nil {
		return nil, err
	}
	return data, r.checkOwnStores(data)
}

// checkOwnStores refuses new stores for a node that ran with TLS, and whose file was replaced before the agent could save its keys.
func (r *Runner) checkOwnStores(repaired []byte) error {
	if r.keys != nil || r.Loaded == nil {
		return nil
	}
	inst, err := r.Site.Read.Parse(r.Site.Config, repaired)
	if err != nil {
		return err
	}

	inst.MarkDormant(*r.Loaded)
	for _, store := range inst.Stores {
		if _, err := os.Stat(store.KeystorePath); err != nil && !store.Dormant {
			return fault.New(fault.Refused, "no-yaml-copy", "the agent does not know the stores that Cassandra ran with").
				Do("put the TLS sections back into cassandra.yaml yourself")
		}
	}
	return nil
}

// Repair gives cassandra.yaml the required protections. The node's saved options take precedence over model.
func (r *Runner) Repair(ctx context.Context, required []string, model nodeconfig.Settings) error {
	_, want, err := r.raise(required, model)
	if err != nil {
		return err
	}
	if lacking := want.Lacks(required); len(lacking) > 0 {
		return fault.New(fault.Refused, "bad-settings", "the cluster's settings have no values for %s", strings.Join(lacking, ", ")).
			Do("edit cassandra.yaml yourself")
	}
	if _, err := r.Repaired(required, model); err != nil {
		return err
	}
	return r.writeSettings(ctx, want)
}

// ForgetLoaded makes the running settings unknown. A starting Cassandra may have read its file before or after a repair.
func (r *Runner) ForgetLoaded() {
	r.Loaded = nil
	_ = r.save() // logged
}

func (r *Runner) writeSettings(ctx context.Context, want nodeconfig.Settings) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), helperFor)
	defer cancel()

	password, err := r.storePassword()
	if err != nil {
		return fmt.Errorf("read the store password: %w", err)
	}

	from := Recall{Digest: r.keys.Digest(), Needed: r.needsKeys(want, password), OwnJMX: r.hasOwnJMX()}
	return r.Host.EditFrom(ctx, from, want, password)
}

// needsKeys reports whether an edit gives the node its own stores only if it starts from the saved keys.
func (r *Runner) needsKeys(want nodeconfig.Settings, password string) bool {
	data, have, err := r.readConfig()
	if err != nil {
		return false // the helper reports it
	}
	recalled, err := r.keys.recall(data, have, want)
	if err != nil || bytes.Equal(recalled, data) {
		return err != nil
	}

	storesAfter := func(data []byte) []*cassandra.Store {
		if data, err := r.Site.edited(data, want, password); err == nil {
			if inst, err := r.Site.Read.Parse(r.Site.Config, data); err == nil {
				return inst.Stores
			}
		}
		return nil
	}
	return !slices.EqualFunc(storesAfter(data), storesAfter(recalled), func(a, b *cassandra.Store) bool {
		return a.KeystorePath == b.KeystorePath && a.TruststorePath == b.TruststorePath &&
			bytes.Equal(a.KeystorePassword, b.KeystorePassword) && bytes.Equal(a.TruststorePassword, b.TruststorePassword)
	})
}

// ChangesSettings reports whether an unfinished step decides what cassandra.yaml says.
func (r *Runner) ChangesSettings() bool {
	return r.Step.Want != nil && r.Step.Phase != done && r.Step.Phase != failed
}

// whyWeakening says why a step without settings must not restart Cassandra with the file as it is now, or "".
func (r *Runner) whyWeakening(required []string) string {
	if r.Step.Want != nil {
		return ""
	}
	_, file, err := r.readConfig()
	if err != nil {
		return "Cassandra was not restarted: " + describe(err)
	}

	if lacking := file.Lacks(required); len(lacking) > 0 {
		return "Cassandra was not restarted, because cassandra.yaml lacks " + strings.Join(lacking, ", ") + "; run `csm protection repair`"
	}
	if lost := file.Lacks(r.Step.Protections); len(lost) > 0 {
		return "Cassandra was not restarted, because cassandra.yaml has lost " + strings.Join(lost, ", ") + " since the step began"
	}
	return ""
}
