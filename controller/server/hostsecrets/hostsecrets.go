// Package hostsecrets keeps a running controller's data folder free of what would open it: the host key, an unsealed identity, and
// a recovery share.
//
// It waits until the upgrade is finalized, because release 1.2 could not start afterwards. It never deletes a share's last file.
package hostsecrets

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hostkey"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var keyInDataFolder = health.Define(health.Kind{Type: "host-key-in-data-folder", Scope: health.Controller, Severity: health.Warning,
	Check: health.CheckControllers, Advice: true, Doc: "A controller has no lasting place for its host key but its data folder."})

// Deps are the secrets that a controller holds in memory.
type Deps struct {
	Identity *datadir.Identity
	KEK      *keyring.KEK
	// IsKEKUnderHostKey is true if the host key is one of the configured seals.
	IsKEKUnderHostKey bool
	Keyring           *keyring.Keyring
}

type keeper struct {
	Deps
	env feature.Env
	key hostkey.Key
	// stuck is why the key is still in the data folder, or nil.
	stuck atomic.Pointer[fault.Error]
}

// Feature returns the loop and its condition.
func Feature(env feature.Env, d Deps) feature.Feature {
	k := &keeper{Deps: d, env: env, key: hostkey.Key{DataDir: env.DataDir}}
	return feature.Feature{Conditions: k.conditions,
		Loops: []feature.Loop{{Name: "keep secrets out of the data folder", AfterRestore: feature.Live, Every: 10 * time.Second, Run: k.run}}}
}

func (k *keeper) run(ctx context.Context) error {
	if !k.env.Store.InForce(state.Release13) {
		return nil
	}
	return errors.Join(k.moveKeyOut(), k.moveLeftovers(), k.storeShares(ctx))
}

func (k *keeper) moveKeyOut() error {
	// Until the key is open, kek.json may still need the old key, although the configuration no longer names it.
	if k.KEK.Sealed() {
		return nil
	}

	wasInside := k.key.IsInDataFolder()
	err := k.key.MoveOut(k.sealed()...)

	switch isInside := k.key.IsInDataFolder(); {
	case isInside && err != nil:
		k.stuck.Store(fault.From(err))
	case isInside:
		k.stuck.Store(fault.New(fault.Unavailable, "no-place", "it has no other lasting place").
			Do("create %s for the controller's user; in a container, mount a named volume there", hostkey.Folder))
	default:
		k.stuck.Store(nil)
		if wasInside {
			k.env.Logger.Info("the host key has left the data folder")
		}
	}
	return err
}

func (k *keeper) sealed() []hostkey.Sealed {
	all := []hostkey.Sealed{k.Identity.SealedKey()}
	if !k.IsKEKUnderHostKey {
		return all
	}

	return append(all, hostkey.Sealed{Write: k.KEK.Rewrap, Read: func() ([]byte, []byte, error) {
		sealed, aad := k.KEK.SealedCopy(k.key.Kind())
		return sealed, aad, nil
	}})
}

func (k *keeper) conditions(context.Context) ([]health.Condition, error) {
	why := k.stuck.Load()
	if why == nil || k.env.IsTrial {
		return nil, nil
	}

	name := k.env.Controller
	return []health.Condition{keyInDataFolder.On(resource.Controller(name),
		"a copy of the data folder of %s holds the key that opens it: %s", name, why.Message).Do(why.Remedy)}, nil
}
