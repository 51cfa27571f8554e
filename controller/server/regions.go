package server

import (
	"context"
	"net"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agentapi"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// keysEvery is how often this controller looks whether it can use the keys of a CA.
const keysEvery = 5 * time.Second

// able is what this controller says of itself to the others: it answers their pings, so it must know without looking.
func (s *Server) able() (takesAgents, issues bool) { return s.takesAgents.Load(), s.issues.Load() }

// regionsLoop looks what this controller can do for its region, and tells the agents that are connected here where the controllers are.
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

// ready says whether this controller can do something for an agent.
func (s *Server) ready() bool { return s.dom.node.Age() <= withoutLeader && s.unsealed() }

// agentsAddress is where agents reach this controller.
func (c *Config) agentsAddress() string { return net.JoinHostPort(c.Advertise, port(c.Listen.Agents)) }
