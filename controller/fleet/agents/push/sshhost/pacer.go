package sshhost

import (
	"context"
	"sync"
)

// maxLogins limits the logins in progress at one address. By default OpenSSH begins to drop connections when ten have not
// logged in yet (MaxStartups 10:30:100). The other half is left to the host's other users.
const maxLogins = 5

// A Pacer limits the concurrent logins to each address. The zero value is ready for use.
type Pacer struct {
	mu     sync.Mutex
	queues map[string]*loginQueue
}

type loginQueue struct {
	slots chan struct{}
	users int
}

// pace calls login when the address has a free slot.
func (p *Pacer) pace(ctx context.Context, address string, login func() error) error {
	q := p.addUsers(address, 1)
	defer p.addUsers(address, -1)
	select {
	case q.slots <- struct{}{}:
		defer func() { <-q.slots }()
		return login()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// addUsers returns the queue of an address, and keeps it only while it has users.
func (p *Pacer) addUsers(address string, n int) *loginQueue {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.queues == nil {
		p.queues = map[string]*loginQueue{}
	}
	q := p.queues[address]
	if q == nil {
		q = &loginQueue{slots: make(chan struct{}, maxLogins)}
		p.queues[address] = q
	}
	if q.users += n; q.users == 0 {
		delete(p.queues, address)
	}
	return q
}
