package server

import (
	"context"
	"net"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agentapi"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// keysEvery is how often this controller checks that it can use a CA's keys.
const keysEvery = 5 * time.Second

// able reports whether this controller accepts agents and can issue. It is called to answer pings, so it returns cached
// values.
func (s *Server) able() (takesAgents, issues bool) { return s.takesAgents.Load(), s.issues.Load() }

// regionsLoop refreshes the values that able returns, and sends the controllers' addresses to the connected agents.
func (s *Server) regionsLoop(ctx context.Context, agents *agentapi.Server) error {
	var looked time.Time
	for ok := true; ok; ok = wait(ctx, nil, time.Second) {
		s.takesAgents.Store(s.ready())
		if time.Since(looked) >= keysEvery {
			looked = time.Now()
			soon, cancel := context.WithTimeout(ctx, keysEvery)
			issues, err := s.dom.authorities.Issues(soon, s.cfg.Region)
			cancel()
			if err != nil && ctx.Err() == nil {
				s.log.Debug("failed to look for a CA that can sign", "error", err)
			}
			s.issues.Store(err == nil && issues)
		}
		var places []*agentv1.ControllerPlace
		for _, d := range s.dom.node.Doors() {
			places = append(places, &agentv1.ControllerPlace{Name: d.Name, Region: d.Region, Address: d.Address, Ready: d.Ready})
		}
		agents.Places(places)
	}
	return nil
}

// ready reports whether this controller can serve agents.
func (s *Server) ready() bool { return s.dom.node.Age() <= withoutLeader && s.unsealed() }

// agentsAddress is where agents reach this controller.
func (c *Config) agentsAddress() string { return net.JoinHostPort(c.Advertise, port(c.Listen.Agents)) }
