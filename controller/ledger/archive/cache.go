package archive

import "sync"

// cacheBytes limits each of the three parts' share of the cache, so that a search through all records does not evict
// the small term filters.
const cacheBytes = 24 << 20

// cache holds decrypted parts of segments. It evicts at random, which suits scans of more than it can hold.
type cache struct {
	mu    sync.Mutex
	parts [partCount]map[string][]byte
	bytes [partCount]int
}

func (c *cache) get(id string, p part) ([]byte, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	b, ok := c.parts[p][id]
	return b, ok
}

func (c *cache) put(id string, p part, b []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.parts[p] == nil {
		c.parts[p] = map[string][]byte{}
	}
	c.evict(id, p)
	for other := range c.parts[p] {
		if c.bytes[p]+len(b) <= cacheBytes {
			break
		}
		c.evict(other, p)
	}
	c.parts[p][id] = b
	c.bytes[p] += len(b)
}

// keep evicts all segments that are not in ids.
func (c *cache) keep(ids map[string]bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for p := range partCount {
		for id := range c.parts[p] {
			if !ids[id] {
				c.evict(id, p)
			}
		}
	}
}

func (c *cache) evict(id string, p part) {
	c.bytes[p] -= len(c.parts[p][id])
	delete(c.parts[p], id)
}
