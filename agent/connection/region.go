package connection

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/region"
)

const (
	// avoidFor is how long a controller that did not answer is tried after all others.
	avoidFor = time.Minute
	// If neither agent.yaml nor the data centre names a region, the agent measures each region measureRounds times. It
	// waits up to measurePause before each round, so that a whole fleet does not connect to every controller at once.
	measureRounds, measurePause = 3, 4 * time.Minute
	// standFor is the timeout for opening a connection beside the stream.
	standFor = 5 * time.Second
)

// learnt is what the client knows about controllers. It has its own lock: the stream writes it and the node reads it.
type learnt struct {
	mu    sync.Mutex
	known Known
	// names maps an address to the controller that answered there, or to "" if several did (a load balancer).
	names map[string]string
	// failed is when each address last failed to answer.
	failed map[string]time.Time
	// silent is when each address last gave no answer at all, not even a refusal.
	silent map[string]time.Time
	// preferred is tried first among equals.
	preferred string
	// turn is true if the controllers asked this agent to return to its region.
	turn bool
	// measuring is true while a measurement runs.
	measuring bool
	// next is the connection that replaces the current one.
	next *standing
}

// standing is an established connection.
type standing struct {
	address string
	conn    *grpc.ClientConn
}

// Known is what should be kept for the next start.
func (c *Client) Known() Known {
	c.learnt.mu.Lock()
	defer c.learnt.mu.Unlock()
	return c.learnt.known
}

// Own is the agent's own region.
func (c *Client) Own() Own { return c.Known().own(c.o.Region, c.datacenter()) }

// RegionOf is the region of the controller that answers at an address; empty when it is not known.
func (c *Client) RegionOf(address string) string {
	c.learnt.mu.Lock()
	defer c.learnt.mu.Unlock()
	return c.learnt.regionOf(address)
}

func (l *learnt) regionOf(address string) string {
	for _, p := range l.known.Places {
		if p.Address == address || p.Name == l.names[address] {
			return p.Region
		}
	}
	return ""
}

// at is the address of the present controller, or of the last one.
func (c *Client) at() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.address
}

func (c *Client) datacenter() string {
	if c.o.Datacenter == nil {
		return ""
	}
	return c.o.Datacenter()
}

// order returns the controller addresses in the order to try.
func (c *Client) order() (out []string) {
	own, now := c.Own(), c.o.Clock.Now()
	c.learnt.mu.Lock()
	defer c.learnt.mu.Unlock()
	l := &c.learnt
	for _, x := range l.known.candidates(c.o.Controllers, l.names, own.Region, func(a string) bool { return l.avoids(a, now) },
		c.o.Jitter(), l.preferred) {
		out = append(out, x.address)
	}
	return out
}

// avoids reports whether an address has failed recently, or two others of its region were silent. Each attempt in a
// silent region takes seconds.
func (l *learnt) avoids(address string, now time.Time) bool {
	recent := func(t time.Time) bool { return !t.IsZero() && now.Sub(t) < avoidFor }
	region, silent := l.regionOf(address), 0
	for other, at := range l.silent {
		if recent(at) && region != "" && l.regionOf(other) == region {
			silent++
		}
	}
	return recent(l.failed[address]) || recent(l.silent[address]) || silent >= 2
}

// nextAddress returns the best address that was not tried, or "". Each failure may change the order.
func (c *Client) nextAddress(tried map[string]bool) string {
	for _, address := range c.order() {
		if !tried[address] {
			return address
		}
	}
	return ""
}

// ended updates the preferred and the silent controllers after an attempt or a stream of the given age.
func (c *Client) ended(address string, opened bool, age time.Duration, err error) {
	switch {
	case opened:
		c.prefer(address, age < rebalanceAfter)
	case fault.HasReason(err, "no-answer"):
		c.wentSilent(address)
	case !fault.HasReason(err, "unreachable") && address != c.preferred(): // another one runs, so not all are restarting
		c.prefer(address, false)
	}
}

// wentSilent records that an address gave no answer at all.
func (c *Client) wentSilent(address string) {
	c.learnt.mu.Lock()
	defer c.learnt.mu.Unlock()
	if c.learnt.silent[address] = c.o.Clock.Now(); c.learnt.preferred == address {
		c.learnt.preferred = ""
	}
}

func (c *Client) preferred() string {
	c.learnt.mu.Lock()
	defer c.learnt.mu.Unlock()
	return c.learnt.preferred
}

// prefer sets whether the address of a stream that has ended is tried first among equals. A silent one never is.
func (c *Client) prefer(address string, again bool) {
	c.learnt.mu.Lock()
	defer c.learnt.mu.Unlock()
	if c.learnt.preferred = ""; again && c.o.Clock.Since(c.learnt.silent[address]) >= avoidFor {
		c.learnt.preferred = address
	}
}

// tried records whether an address answered.
func (c *Client) tried(address string, answered bool) {
	c.learnt.mu.Lock()
	defer c.learnt.mu.Unlock()
	if c.learnt.failed[address] = c.o.Clock.Now(); answered {
		delete(c.learnt.failed, address)
	}
}

// heard records the list of controllers that the controller at address sent.
func (c *Client) heard(address string, m *agentv1.Controllers) {
	l := &c.learnt
	l.mu.Lock()
	places, name := l.known.Places, l.names[address]
	l.known.Places = nil
	for _, p := range m.GetPlaces() {
		l.known.Places = append(l.known.Places, Place{Name: p.Name, Region: p.Region, Address: p.Address, Ready: p.Ready})
	}
	if _, answered := l.names[address]; answered && name != m.GetFrom() {
		l.names[address] = ""
	} else {
		l.names[address] = m.GetFrom()
	}
	l.turn = l.turn || m.GetReturn()
	news := l.turn || name != l.names[address] || !slices.Equal(places, l.known.Places)
	l.mu.Unlock()
	if news && c.o.Learnt != nil {
		c.o.Learnt()
	}
}

// Return moves the agent back to a controller in its own region, if the controllers have asked for that. The old stream
// ends only after the new connection is established. The node calls Return when it is idle.
func (c *Client) Return(ctx context.Context) {
	c.learnt.mu.Lock()
	turn := c.learnt.turn
	c.learnt.turn = false
	c.learnt.mu.Unlock()
	if !turn {
		return
	}
	own := c.Own()
	if own.Region == "" || c.RegionOf(c.at()) == own.Region {
		return
	}
	for _, address := range c.order() {
		if c.RegionOf(address) != own.Region {
			continue
		}
		conn, err := c.stand(ctx, address)
		c.tried(address, err == nil)
		if err != nil {
			c.o.Logger.Info("a controller of this agent's region takes agents but cannot be reached", "controller", address, "error", err)
			continue
		}
		c.o.Logger.Info("going back to this agent's region", "region", own.Region, "controller", address)
		c.learnt.mu.Lock()
		c.learnt.next = &standing{address, conn}
		c.learnt.mu.Unlock()
		c.Reconnect()
		return
	}
}

// takeNext returns and clears the replacement connection, if there is one.
func (c *Client) takeNext() *standing {
	c.learnt.mu.Lock()
	defer c.learnt.mu.Unlock()
	next := c.learnt.next
	c.learnt.next = nil
	return next
}

// stand opens a connection and waits until it is ready.
func (c *Client) stand(ctx context.Context, address string) (*grpc.ClientConn, error) {
	ctx, cancel := context.WithTimeout(ctx, standFor)
	defer cancel()
	conn, tooLate, err := dialOnce(address, c.o.TLS, c.o.Dialer, standFor, cancel, c.wentSilent)
	if err != nil {
		return nil, err
	}
	defer tooLate.Stop()
	for s := connectivity.Idle; s != connectivity.Ready; s = conn.GetState() {
		conn.Connect()
		if s == connectivity.TransientFailure || !conn.WaitForStateChange(ctx, s) {
			conn.Close()
			return nil, fault.New(fault.Unavailable, "no-answer", "the controller %s did not answer", address)
		}
	}
	return conn, nil
}

// measure finds the nearest region in the background, unless the configuration or the data centre names one.
func (c *Client) measure(ctx context.Context) {
	own, present := c.Own(), c.RegionOf(c.at())
	c.learnt.mu.Lock()
	known := c.learnt.known
	regions := known.regions()
	needed := !c.learnt.measuring && len(regions) > 1 && (own.Source == "" || own.Source == region.Nearest) &&
		!slices.Equal(regions, known.Measured)
	c.learnt.measuring = c.learnt.measuring || needed
	c.learnt.mu.Unlock()
	if !needed {
		return
	}
	go func() {
		times := c.times(ctx, known)
		c.learnt.mu.Lock()
		c.learnt.measuring = false
		if ctx.Err() == nil {
			c.learnt.known.Nearest, c.learnt.known.Measured = nearest(times, present), regions
		}
		c.learnt.mu.Unlock()
		if c.o.Learnt != nil {
			c.o.Learnt()
		}
	}()
}

// times returns, for each region, the shortest of a few times to connect to a controller, including TLS.
func (c *Client) times(ctx context.Context, known Known) map[string]time.Duration {
	out := map[string]time.Duration{}
	for range measureRounds {
		select {
		case <-c.o.Clock.After(time.Duration(c.o.Jitter() * float64(measurePause))):
		case <-ctx.Done():
			return out
		}
		for _, r := range known.regions() {
			i := slices.IndexFunc(known.Places, func(p Place) bool { return p.Region == r && p.Ready })
			if i < 0 {
				continue
			}
			began := c.o.Clock.Now()
			conn, err := c.stand(ctx, known.Places[i].Address)
			if err != nil {
				continue
			}
			conn.Close()
			if took := c.o.Clock.Since(began); out[r] == 0 || took < out[r] {
				out[r] = took
			}
		}
	}
	return out
}
