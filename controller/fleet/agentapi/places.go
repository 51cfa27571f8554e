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
	// A controller must have been away for placeLost, or back for placeBack, before agents are told: not each restart is worth a message to
	// thousands, and one that has just come back has its former agents to greet first.
	placeLost, placeBack = 10 * time.Second, 30 * time.Second
	// Agents of other regions go back one at a time: all that are here would take returnSpan, and none follows sooner than returnPause,
	// which is a small part of the handshakes that a controller can do.
	returnSpan, returnPause = time.Minute, 250 * time.Millisecond
	// returnAgain is when an agent that is still here is asked again: it may reach no controller of its own region.
	returnAgain = 2 * time.Minute
)

// places are the controllers as agents are told of them. Under the server's lock.
type places struct {
	told []*agentv1.ControllerPlace
	// differs is since when a controller has been other than told, by name.
	differs map[string]time.Time
	// lastTurn is the newest moment that was given to an agent that goes back.
	lastTurn time.Time
}

// settle gives what agents are to be told, and whether that is new: what is ready must have stayed so for a while. Pure but for p.differs.
func (p *places) settle(now []*agentv1.ControllerPlace, at time.Time) (next []*agentv1.ControllerPlace, changed bool) {
	differs := map[string]time.Time{}
	for _, place := range now {
		place = proto.CloneOf(place)
		if k := slices.IndexFunc(p.told, func(o *agentv1.ControllerPlace) bool { return o.Name == place.Name }); k >= 0 && p.told[k].Ready != place.Ready {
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

// turn gives an agent the moment at which it goes back. jitter is drawn from [0, 1).
func (p *places) turn(now time.Time, agents int, jitter float64) time.Time {
	pause := max(returnSpan/time.Duration(max(agents, 1)), returnPause)
	pause = time.Duration(float64(pause) * (0.5 + jitter))
	// Not before this controller has noticed that those of the region are gone, should that be why the agent is here.
	if soonest := now.Add(placeLost); p.lastTurn.Before(soonest) {
		p.lastTurn = soonest
	}
	p.lastTurn = p.lastTurn.Add(pause)
	return p.lastTurn
}

// Places tells the agents where the controllers are. It is called again and again with the list as it is now.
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

// fitting gives as many places as an agent accepts that does not know them, those of its region first.
func fitting(all []*agentv1.ControllerPlace, region, from string, back bool) *agentv1.SyncResponse {
	own := func(c *agentv1.ControllerPlace) bool { return c.Region == region }
	all = slices.Concat(slices.DeleteFunc(slices.Clone(all), func(c *agentv1.ControllerPlace) bool { return !own(c) }), slices.DeleteFunc(slices.Clone(all), own))
	for {
		m := &agentv1.SyncResponse{Message: &agentv1.SyncResponse_Controllers{Controllers: &agentv1.Controllers{Places: all, From: from, Return: back}}}
		if proto.Size(m) <= bounds.MaxUnknown || len(all) == 0 {
			return m
		}
		all = all[:len(all)-1]
	}
}

// homeOf says whether an agent of that region belongs to other controllers than this one, and whether one of those takes agents, and has for a
// while. Pure.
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

// controllers tells the agent where the controllers are when it does not know, and gives it a turn to go back if it belongs elsewhere.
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

// goBack tells an agent that it is its turn to go back to its region. While no controller there takes agents it gets another turn.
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
