package acme

import (
	"context"
	"crypto/rand"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxKeys is the limit for each directory.
const maxKeys = 1000

// Key is a key for external account binding (RFC 8555, 7.3.4). It is deleted when it is used up or has expired.
type Key struct {
	Directory, ID string
	// Sealed is the MAC key, sealed by the keyring under the key's name.
	Sealed []byte
	// Application is the full name of the application that its accounts act for, or empty.
	Application string
	// Uses is how many more accounts it can register.
	Uses                   int
	Actor                  string
	CreateTime, ExpireTime time.Time
}

// Name returns the key's full name.
func (k Key) Name() string { return k.Directory + "/acmeKeys/" + k.ID }

// NewID returns a random ID of 130 bits for a key, an account or an order.
func NewID() string { return strings.ToLower(rand.Text()) }

const selectKey = `SELECT directory, id, sealed, application, uses, actor, create_ms, expire_ms FROM acme_keys WHERE `

func scanKey(row state.Scanner) (k Key, err error) {
	err = row.Scan(&k.Directory, &k.ID, &k.Sealed, &k.Application, &k.Uses, &k.Actor, state.Millis(&k.CreateTime),
		state.Millis(&k.ExpireTime))
	return k, err
}

// Key returns one key of a directory.
func (r Reader) Key(ctx context.Context, directory, id string) (Key, error) {
	found, err := state.Select(ctx, r.Store, scanKey, selectKey+`directory = ? AND id = ?`, directory, id)
	return one(found, err, func() error { return noKey(id) })
}

// Keys returns the keys of a directory.
func (r Reader) Keys(ctx context.Context, directory string) ([]Key, error) {
	return state.Select(ctx, r.Store, scanKey, selectKey+`directory = ?`, directory)
}

func createKey(a *state.Apply, c *clusterv1.CreateAcmeKey) (*clusterv1.Empty, error) {
	if err := Directories.Require(a, c.Directory); err != nil {
		return nil, err
	}
	if err := checkRoom(a, "acme_keys", "directory", c.Directory, maxKeys, "binding keys in a directory"); err != nil {
		return nil, err
	}
	name, now := Key{Directory: c.Directory, ID: c.Id}.Name(), a.Now.UnixMilli()
	_, err := a.Exec(`INSERT INTO acme_keys VALUES (?,?,?,?,?,?,?,?)`,
		c.Directory, c.Id, c.Sealed, c.Application, c.Uses, a.Envelope.Actor, now, now+c.LifetimeMs)
	a.Touch(state.Created, name)
	a.Record(keyCreated.On(name).With("application", c.Application).With("expires", state.Time(now+c.LifetimeMs).Format(time.RFC3339)))
	return &clusterv1.Empty{}, err
}

func deleteKey(a *state.Apply, c *clusterv1.DeleteAcmeKey) (*clusterv1.Empty, error) {
	k := Key{Directory: c.Directory, ID: c.Id}
	a.Record(keyDeleted.On(k.Name()))
	return &clusterv1.Empty{}, removeKey(a, k)
}

func removeKey(a *state.Apply, k Key) error {
	n, err := state.Affected(a.Exec(`DELETE FROM acme_keys WHERE directory = ? AND id = ?`, k.Directory, k.ID))
	if err == nil && n == 0 {
		return noKey(k.ID)
	}
	a.Touch(state.Deleted, k.Name())
	return err
}

// useKey counts one registration against a key, and returns the key's application.
func useKey(a *state.Apply, directory, id string) (application string, err error) {
	found, err := state.Collect(a.Context(), a.Querier(), scanKey, selectKey+`directory = ? AND id = ? AND expire_ms > ?`, directory, id, a.Now.UnixMilli())
	k, err := one(found, err, func() error { return noKey(id) })
	if err != nil {
		return "", err
	}
	if k.Uses <= 1 {
		return k.Application, removeKey(a, k)
	}
	a.Touch(state.Updated, k.Name())
	_, err = a.Exec(`UPDATE acme_keys SET uses = uses - 1 WHERE directory = ? AND id = ?`, directory, id)
	return k.Application, err
}

func noKey(id string) error {
	return fault.New(fault.NotFound, "no-acme-key", "the binding key %.63q is unknown, used up or expired", id).
		Do("create one with `csm acme key create`")
}
