package agentapi

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

const (
	// Agents learn that a controller is down only after placeLost, and that it is up only after placeBack. A short restart
	// is not worth thousands of messages, and a controller that has just returned must first accept its previous agents.
	placeLost, placeBack = 10 * time.Second, 30 * time.Second
	// Agents from other regions return to their own one at a time, spread over returnSpan. On average they are at least
	// returnPause apart, so they use only a small part of a controller's handshake capacity.
	returnSpan, returnPause = time.Minute, 250 * time.Millisecond
	// returnAgain is the delay before an agent that has not left is asked again. It may be unable to reach its own region.
	returnAgain = 2 * time.Minute
)

// places holds the list of controllers that the server sends to agents. Server.mu guards it.
type places struct {
	sent []*agentv1.ControllerPlace
	// differs maps a controller's name to the time since which its readiness has differed from the list in sent.
	differs map[string]time.Time
	// lastTurn is the latest return time that was assigned to an agent.
	lastTurn time.Time
}

// debounce returns the list to send to agents, and whether it changed. A change of readiness takes effect only after it
// has lasted for placeLost or placeBack. Of p, it modifies only differs.
func (p *places) debounce(now []*agentv1.ControllerPlace, at time.Time) (next []*agentv1.ControllerPlace, changed bool) {
	differs := map[string]time.Time{}
	for _, place := range now {
		place = proto.CloneOf(place)
		if k := slices.IndexFunc(p.sent, func(o *agentv1.ControllerPlace) bool { return o.Name == place.Name }); k >= 0 &&
			p.sent[k].Ready != place.Ready {
			since := p.differs[place.Name]
			if since.IsZero() {
				since = at
			}
			wait := placeLost
			if place.Ready {
				wait = placeBack
			}
			if at.Sub(since) < wait {
				differs[place.Name], place.Ready = since, p.sent[k].Ready
			}
		}
		next = append(next, place)
	}
	p.differs = differs
	return next, !slices.EqualFunc(next, p.sent, func(a, b *agentv1.ControllerPlace) bool { return proto.Equal(a, b) })
}

// nextReturn assigns an agent the time at which it returns to its region. jitter is in [0, 1).
func (p *places) nextReturn(now time.Time, agents int, jitter float64) time.Time {
	pause := max(returnSpan/time.Duration(max(agents, 1)), returnPause)
	pause = time.Duration(float64(pause) * (0.5 + jitter))
	// The agent may be here because its region is down. Give this controller time to notice that.
	if soonest := now.Add(placeLost); p.lastTurn.Before(soonest) {
		p.lastTurn = soonest
	}
	p.lastTurn = p.lastTurn.Add(pause)
	return p.lastTurn
}

// SetControllers updates the list of controllers that the server sends to agents. Call it periodically with the current list.
func (s *Server) SetControllers(now []*agentv1.ControllerPlace) {
	s.mu.Lock()
	defer s.mu.Unlock()
	next, changed := s.places.debounce(now, s.Clock.Now())
	if !changed {
		return
	}
	s.places.sent = next
	for _, x := range s.sessions {
		poke(x.places)
	}
}

// controllersMessage builds the message that lists the controllers, with those of the agent's region first.
func controllersMessage(all []*agentv1.ControllerPlace, region, from string, back bool) *agentv1.SyncResponse {
	own := func(c *agentv1.ControllerPlace) bool { return c.Region == region }
	all = slices.Concat(slices.DeleteFunc(slices.Clone(all), func(c *agentv1.ControllerPlace) bool { return !own(c) }),
		slices.DeleteFunc(slices.Clone(all), own))

	list := &agentv1.Controllers{Places: all, From: from, Return: back}
	return &agentv1.SyncResponse{Message: &agentv1.SyncResponse_Controllers{Controllers: list}}
}

// homeOf looks up the controllers of an agent's region. elsewhere is true if the region has some and here is not among
// them. open is true if one of them has been ready for a while. It is pure.
func (p *places) homeOf(region, here string) (elsewhere, open bool) {
	for _, c := range p.sent {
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

// pushControllers sends the list of controllers if it has changed. If the agent belongs to another region, it also
// schedules the agent's return.
func (p *pusher) pushControllers(context.Context) error {
	p.s.mu.Lock()
	told := p.s.places.sent
	elsewhere, _ := p.s.places.homeOf(p.region, p.s.Controller)
	if _, has := p.at["return"]; elsewhere && !has {
		p.at["return"] = p.s.places.nextReturn(p.s.Clock.Now(), len(p.s.sessions), p.s.Jitter())
	}
	p.s.mu.Unlock()
	if !elsewhere {
		delete(p.at, "return")
	}
	if len(told) == 0 {
		return nil
	}
	m := controllersMessage(told, p.region, p.s.Controller, false)
	if now := sumOf(m); now != p.lastPlaces {
		p.lastPlaces = now
		return p.stream.Send(m)
	}
	return nil
}

// sendHome tells an agent to return to its region. If no controller there is ready, it schedules another attempt.
func (p *pusher) sendHome(ctx context.Context) error {
	p.s.mu.Lock()
	told := p.s.places.sent
	_, open := p.s.places.homeOf(p.region, p.s.Controller)
	p.s.mu.Unlock()
	if !open {
		return p.pushControllers(ctx)
	}
	p.at["return"] = p.s.Clock.Now().Add(returnAgain)
	return p.stream.Send(controllersMessage(told, p.region, p.s.Controller, true))
}
