package vault

import (
	"bytes"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
)

// cache keeps secrets for the time in which Vault does not answer, and where engines are mounted. The zero value is empty. Its size is
// that of the references in use.
type cache struct {
	mu      sync.Mutex
	secrets map[Reference]kept
	engines []engine
}

type kept struct {
	value []byte
	at    time.Time
}

func (c *cache) put(r Reference, value string, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.secrets == nil {
		c.secrets = map[Reference]kept{}
	}
	clear(c.secrets[r].value)
	c.secrets[r] = kept{[]byte(value), now}
}

// get returns a copy of a secret that is not older than age.
func (c *cache) get(r Reference, now time.Time, age time.Duration) (keyring.Secret, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k, ok := c.secrets[r]
	if !ok || now.Sub(k.at) >= age {
		c.remove(r)
		return keyring.Secret{}, false
	}
	return keyring.NewSecret(bytes.Clone(k.value)), true
}

// drop forgets a secret that Vault refused or no longer has, and where its engine was: it may have been replaced.
func (c *cache) drop(r Reference) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.remove(r)
	c.engines = nil
}

func (c *cache) remove(r Reference) {
	clear(c.secrets[r].value)
	delete(c.secrets, r)
}

func (c *cache) engine(path string) (engine, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.engines {
		if strings.HasPrefix(path, e.mount) {
			return e, true
		}
	}
	return engine{}, false
}

func (c *cache) putEngine(e engine) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.engines = append(c.engines, e)
}
