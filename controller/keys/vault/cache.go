package vault

import (
	"bytes"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
)

// cache keeps secrets for use while Vault is down, and remembers where engines are mounted. It has one entry per
// reference in use. The zero value is empty.
type cache struct {
	mu      sync.Mutex
	secrets map[Reference]cachedSecret
	engines []engine
}

type cachedSecret struct {
	value []byte
	at    time.Time
}

func (c *cache) put(r Reference, value string, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.secrets == nil {
		c.secrets = map[Reference]cachedSecret{}
	}
	clear(c.secrets[r].value)
	c.secrets[r] = cachedSecret{[]byte(value), now}
}

// get returns a copy of a secret if it is younger than age.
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

// invalidate forgets a secret that Vault refused or no longer has. It also forgets all mounts, because the engine may
// have been replaced.
func (c *cache) invalidate(r Reference) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.remove(r)
	c.engines = nil
}

func (c *cache) remove(r Reference) {
	clear(c.secrets[r].value)
	delete(c.secrets, r)
}

func (c *cache) getEngine(path string) (engine, bool) {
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
