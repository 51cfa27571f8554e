package ocsp

import "sync"

// keepAtMost is how many responses stay in memory, in each of two halves: together some 20 MB.
const keepAtMost = 8192

// kept is a response that was signed for a status.
type kept struct {
	Response
	status Status
}

// keptResponses caches responses by the request's certificate ID, which includes the issuer. It has two generations:
// the older is dropped when the younger is full, and a hit moves to the younger.
type keptResponses struct {
	mu             sync.Mutex
	younger, older map[string]kept
}

func (c *keptResponses) get(id string) (kept, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k, ok := c.younger[id]; ok {
		return k, true
	}
	k, ok := c.older[id]
	if ok {
		c.add(id, k)
	}
	return k, ok
}

func (c *keptResponses) put(id string, k kept) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.add(id, k)
}

func (c *keptResponses) add(id string, k kept) {
	if len(c.younger) >= keepAtMost {
		c.older, c.younger = c.younger, nil
	}
	if c.younger == nil {
		c.younger = map[string]kept{}
	}
	c.younger[id] = k
}
