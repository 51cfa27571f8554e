package agentapi

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/protocol/bounds"
)

const (
	// Agents are told about a controller only after it has been down for placeLost or up for placeBack. A short restart
	// is not worth thousands of messages, and a controller that has just returned must first accept its previous
	// agents.
	placeLost, placeBack = 10 * time.Second, 30 * time.Second
	// Agents from other regions return one at a time, spread over returnSpan. They are at least returnPause apart on
	// average, which uses a small part of a controller's handshake capacity.
	returnSpan, returnPause = time.Minute, 250 * time.Millisecond
	// returnAgain is the delay before a remaining agent is asked again. It may be unable to reach its own region.
	returnAgain = 2 * time.Minute
)

// places is the list of controllers that agents are sent. The server's lock guards it.
type places struct {
	told []*agentv1.ControllerPlace
	// differs records, by controller name, since when its readiness has differed from told.
	differs map[string]time.Time
	// lastTurn is the latest return time that was assigned to an agent.
	lastTurn time.Time
}

// settle returns the list to send to agents, and whether it changed. A change of readiness takes effect only after it
// has lasted for a while. settle modifies only p.differs.
func (p *places) settle(now []*agentv1.ControllerPlace, at time.Time) (next []*agentv1.ControllerPlace, changed bool) {
	differs := map[string]time.Time{}
	for _, place := range now {
		place = proto.CloneOf(place)
		if k := slices.IndexFunc(p.told, func(o *agentv1.ControllerPlace) bool { return o.Name == place.Name }); k >= 0 &&
			p.told[k].Ready != place.Ready {
			since := p.differs[place.Name]
			if since.IsZero() {
				since = at
			}
			wait := placeLost
			if place.Ready {
				wait = placeBack
			}
			if at.Sub(since) < wait {
				differs[place.Name], place.Ready = since, p.told[k].Ready
			}
		}
		next = append(next, place)
	}
	p.differs = differs
	return next, !slices.EqualFunc(next, p.told, func(a, b *agentv1.ControllerPlace) bool { return proto.Equal(a, b) })
}

// turn assigns an agent the time at which it returns to its region. jitter is in [0, 1).
func (p *places) turn(now time.Time, agents int, jitter float64) time.Time {
	pause := max(returnSpan/time.Duration(max(agents, 1)), returnPause)
	pause = time.Duration(float64(pause) * (0.5 + jitter))
	// The agent may be here because its region is down. Leave this controller time to notice that.
	if soonest := now.Add(placeLost); p.lastTurn.Before(soonest) {
		p.lastTurn = soonest
	}
	p.lastTurn = p.lastTurn.Add(pause)
	return p.lastTurn
}

// Places updates the list of controllers that agents are sent. Call it periodically with the current list.
func (s *Server) Places(now []*agentv1.ControllerPlace) {
	s.mu.Lock()
	defer s.mu.Unlock()
	next, changed := s.places.settle(now, s.Clock.Now())
	if !changed {
		return
	}
	s.places.told = next
	for _, x := range s.sessions {
		poke(x.places)
	}
}

// fitting builds the message of controllers, with those of the agent's region first. It shortens the list to the size
// that an agent accepts for a message type that it does not know.
func fitting(all []*agentv1.ControllerPlace, region, from string, back bool) *agentv1.SyncResponse {
	own := func(c *agentv1.ControllerPlace) bool { return c.Region == region }
	all = slices.Concat(slices.DeleteFunc(slices.Clone(all), func(c *agentv1.ControllerPlace) bool { return !own(c) }),
		slices.DeleteFunc(slices.Clone(all), own))
	for {
		m := &agentv1.SyncResponse{Message: &agentv1.SyncResponse_Controllers{Controllers: &agentv1.Controllers{Places: all,
			From: from, Return: back}}}
		if proto.Size(m) <= bounds.MaxUnknown || len(all) == 0 {
			return m
		}
		all = all[:len(all)-1]
	}
}

// homeOf reports whether an agent of the region belongs to other controllers (elsewhere), and whether one of those has
// been ready for a while (open). It is pure.
func (p *places) homeOf(region, here string) (elsewhere, open bool) {
	for _, c := range p.told {
		if c.Region != region || region == "" {
			continue
		}
		if c.Name == here {
			return false, false
		}
		elsewhere = true
		open = open || c.Ready && p.differs[c.Name].IsZero()
	}
	return elsewhere, open
}

// controllers sends the list of controllers if it has changed. If the agent belongs to another region, it also
// schedules the agent's return.
func (p *pusher) controllers(context.Context) error {
	p.s.mu.Lock()
	told := p.s.places.told
	elsewhere, _ := p.s.places.homeOf(p.region, p.s.Controller)
	if _, has := p.at["return"]; elsewhere && !has {
		p.at["return"] = p.s.places.turn(p.s.Clock.Now(), len(p.s.sessions), p.s.Jitter())
	}
	p.s.mu.Unlock()
	if !elsewhere {
		delete(p.at, "return")
	}
	if len(told) == 0 {
		return nil
	}
	m := fitting(told, p.region, p.s.Controller, false)
	if now := sumOf(m); now != p.lastPlaces {
		p.lastPlaces = now
		return p.stream.Send(m)
	}
	return nil
}

// goBack tells an agent to return to its region. If no controller there is ready, it schedules another attempt.
func (p *pusher) goBack(ctx context.Context) error {
	p.s.mu.Lock()
	told := p.s.places.told
	_, open := p.s.places.homeOf(p.region, p.s.Controller)
	p.s.mu.Unlock()
	if !open {
		return p.controllers(ctx)
	}
	p.at["return"] = p.s.Clock.Now().Add(returnAgain)
	return p.stream.Send(fitting(told, p.region, p.s.Controller, true))
}
