//go:build linux

package netlab

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
)

// Lab is a network of hosts.
type Lab struct {
	transit *transit
	readers sync.WaitGroup
	mu      sync.Mutex
	hosts   []*Host
	pipes   map[[2]*Host]*pipe
}

// New makes a lab with one host in each region that is named; further ones come by Add.
func New(regions ...string) (*Lab, error) {
	l := &Lab{transit: newTransit(), pipes: map[[2]*Host]*pipe{}}
	l.readers.Go(func() { l.transit.run(l.deliver) })
	for _, r := range regions {
		if _, err := l.Add(r); err != nil {
			l.Close()
			return nil, err
		}
	}
	return l, nil
}

// Add makes a host. Its links to all others are as fast as the machine.
func (l *Lab) Add(region string) (*Host, error) { return l.add(region, (*Host).make) }

// AddSelf makes this program's own network a host, so that the program and its children reach the other hosts directly.
func (l *Lab) AddSelf(region string) (*Host, error) {
	if os.Getenv(entered) == "" {
		return nil, errors.New("only a program that called Isolate may join a lab")
	}
	return l.add(region, (*Host).connect)
}

func (l *Lab) add(region string, setUp func(*Host) error) (*Host, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.hosts) == 254 {
		return nil, errors.New("a lab has at most 254 hosts")
	}
	h, err := newHost(len(l.hosts)+1, region, setUp)
	if err != nil {
		return nil, fmt.Errorf("host %d of the lab: %w", len(l.hosts)+1, err)
	}
	l.hosts = append(l.hosts, h)
	l.readers.Add(1)
	go l.read(h)
	return h, nil
}

// Host n, from 1.
func (l *Lab) Host(n int) *Host {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.hosts[n-1]
}

// Hosts of some regions; of all when none is named.
func (l *Lab) Hosts(regions ...string) (out []*Host) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, h := range l.hosts {
		if len(regions) == 0 || slices.Contains(regions, h.Region) {
			out = append(out, h)
		}
	}
	return out
}

// Shape sets the links between two groups of hosts, in both directions. A host that is in both groups keeps its way to itself.
func (l *Lab) Shape(a, b []*Host, link Link) {
	l.each(a, b, func(p *pipe) { p.Link = link })
	l.each(b, a, func(p *pipe) { p.Link = link })
}

// Cut drops all that the first group sends to the second. The other direction stays as it is.
func (l *Lab) Cut(from, to []*Host) { l.each(from, to, func(p *pipe) { p.cut = true }) }

// Part cuts two groups of hosts from each other, in both directions.
func (l *Lab) Part(a, b []*Host) {
	l.Cut(a, b)
	l.Cut(b, a)
}

// Heal ends every cut. Delay, loss and rate stay.
func (l *Lab) Heal() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.pipes {
		p.cut = false
	}
}

func (l *Lab) each(from, to []*Host, set func(*pipe)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range from {
		for _, t := range to {
			set(l.pipe(f, t))
		}
	}
}

// pipe is called with the lock held.
func (l *Lab) pipe(from, to *Host) *pipe {
	key := [2]*Host{from, to}
	p := l.pipes[key]
	if p == nil {
		p = &pipe{}
		l.pipes[key] = p
	}
	return p
}

// Close takes the network away from whatever still runs in it.
func (l *Lab) Close() {
	for _, h := range l.Hosts() {
		h.device.Close()
	}
	close(l.transit.closed)
	l.readers.Wait()
	for _, h := range l.Hosts() {
		h.Namespace.Close()
	}
}
