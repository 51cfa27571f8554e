// Package region holds the text that explains how an agent determined its region and chose its controller. The agent's
// status and `csm node get` share it, so that they agree.
package region

import "fmt"

// Source is how an agent knows its region.
type Source string

// The sources, in order of precedence. The first that yields a region with controllers is used.
const (
	Config     Source = "config"
	Datacenter Source = "datacenter"
	Nearest    Source = "nearest"
)

var words = map[Source]string{Config: "set in agent.yaml", Datacenter: "named like the data centre", Nearest: "the nearest"}

// Why says why an agent uses a controller. at is the controller's region; own is the agent's, known from source.
func Why(controller, at, own string, source Source) string {
	known := words[source]
	if known == "" {
		known = string(source)
	}
	switch {
	case controller == "":
		return ""
	case own == "" || at == "":
		return fmt.Sprintf("%s: the agent has no region of its own and takes the first controller that answers", controller)
	case at == own:
		return fmt.Sprintf("%s in %s, the agent's region (%s)", controller, at, known)
	}
	return fmt.Sprintf("%s in %s: no controller of the agent's region %s (%s) took it, and it goes back by itself",
		controller, at, own, known)
}
