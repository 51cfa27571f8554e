package connection

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/region"
)

// Place is one entry in the list of controllers that a controller sends.
type Place struct {
	Name    string `json:"name"`
	Region  string `json:"region"`
	Address string `json:"address"`
	Ready   bool   `json:"ready"`
}

// Known is what an agent has learnt about the controllers. Saving it lets a restarted agent go straight to its region.
type Known struct {
	Places []Place `json:"places,omitempty"`
	// Nearest is the region in Measured that answered fastest.
	Nearest  string   `json:"nearest,omitempty"`
	Measured []string `json:"measured,omitempty"`
}

// Own is the agent's own region and how it is known.
type Own struct {
	// Region is empty if the agent has none. It then prefers no controller.
	Region string        `json:"region,omitempty"`
	Source region.Source `json:"source,omitempty"`
}

// regions of the controllers, sorted.
func (k Known) regions() []string {
	var out []string
	for _, p := range k.Places {
		out = append(out, p.Region)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// own returns the agent's region: the one in agent.yaml, else the one named like its data centre, else the nearest.
func (k Known) own(configured, datacenter string) Own {
	all := k.regions()
	for _, way := range []struct {
		name string
		from region.Source
	}{{configured, region.Config}, {datacenter, region.Datacenter}, {k.Nearest, region.Nearest}} {
		if i := slices.IndexFunc(all, func(r string) bool { return r != "" && strings.EqualFold(r, way.name) }); i >= 0 {
			return Own{all[i], way.from}
		}
	}
	return Own{}
}

// Latency differences below noise, or below 1/noiseShare of the best time, are ignored. A busy CPU causes as much.
const (
	noise      = 5 * time.Millisecond
	noiseShare = 4
)

// nearest returns the region with the lowest latency, or present if it is about as fast.
func nearest(times map[string]time.Duration, present string) string {
	best := ""
	for r, t := range times {
		if best == "" || cmp.Or(cmp.Compare(t, times[best]), cmp.Compare(r, best)) < 0 {
			best = r
		}
	}
	if t, ok := times[present]; ok && t <= times[best]+max(noise, times[best]/noiseShare) {
		return present
	}
	return best
}

// candidate is an address and the facts that rank it.
type candidate struct {
	address string
	// own is true in the agent's region. hopeful is true if the controller is expected to answer.
	own, hopeful bool
}

// candidates lists controller addresses in the order to try: the agent's region, other regions, then those that failed
// recently. It includes every address in agent.yaml. names maps those addresses to the controllers that answered there.
// start, in [0, 1), rotates the list to spread a region's agents over its controllers. preferred comes first among equals.
func (k Known) candidates(configured []string, names map[string]string, own string, failed func(address string) bool,
	start float64, preferred string) []candidate {
	var out []candidate
	covered := map[string]bool{}
	for _, a := range configured {
		c := candidate{address: a, hopeful: !failed(a)}
		i := slices.IndexFunc(k.Places, func(p Place) bool { return p.Address == a || p.Name == names[a] })
		if i >= 0 {
			p := k.Places[i]
			covered[p.Name] = true
			c.own, c.hopeful = own != "" && p.Region == own, c.hopeful && p.Ready
		}
		out = append(out, c)
	}
	for _, p := range k.Places {
		if !covered[p.Name] {
			out = append(out, candidate{p.Address, own != "" && p.Region == own, p.Ready && !failed(p.Address)})
		}
	}
	if n := len(out); n > 0 {
		first := int(start * float64(n))
		out = slices.Concat(out[first:], out[:first])
	}
	if i := slices.IndexFunc(out, func(c candidate) bool { return c.address == preferred }); i > 0 {
		out = slices.Concat(out[i:i+1], out[:i], out[i+1:])
	}
	rank := func(c candidate) int {
		switch {
		case c.own && c.hopeful:
			return 0
		case c.hopeful:
			return 1
		case c.own:
			return 2
		}
		return 3
	}
	slices.SortStableFunc(out, func(a, b candidate) int { return cmp.Compare(rank(a), rank(b)) })
	return out
}
