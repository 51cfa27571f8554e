package health

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RemedyCommand is the next command for a problem, with its target. Its fields have the order of api.RemedyCommand.
type RemedyCommand struct {
	Cluster   string `json:"cluster,omitempty" example:"prod-eu"`
	Line      string `json:"line" example:"csm node renew prod-eu/n7 -T default" doc:"works in any context; replace ... and words in capitals"`
	Node      string `json:"node,omitempty" example:"n7"`
	OnHost    bool   `json:"onHost,omitempty" doc:"it must run on the host of the node or controller"`
	Operation string `json:"operation,omitempty" example:"renewNode" doc:"ID of the operation that carries the remedy out, or that shows its state"`
	Resource  string `json:"resource,omitempty" example:"tenants/default/clusters/prod-eu/nodes/n7" doc:"full name of what the operation acts on; the ID - stands for all"`
	Tenant    string `json:"tenant,omitempty" example:"default"`
}

// NewCommand returns a command about the resource with that full name. It adds the tenant and the cluster to a command of csm
// that lacks them, because the reader's context may have other defaults.
func NewCommand(name, line string) *RemedyCommand {
	c := &RemedyCommand{Line: line, Tenant: resource.Segment(name, "tenants"), Cluster: resource.Segment(name, "clusters"),
		Node: resource.Segment(name, "nodes")}

	end := strings.IndexAny(line+"#", "#|>;")
	command := strings.TrimRight(line[:end], " ")
	words := strings.Fields(command)
	if c.OnHost = len(words) < 2 || words[0] != "csm"; !c.OnHost {
		c.Line = command + c.missingFlags(words) + line[len(command):]
	}
	return c
}

// Command is like NewCommand, and also names the action's operation and resource.
func (a Action) Command(name, line string) *RemedyCommand {
	c := NewCommand(name, line)
	c.Operation, c.Resource = a.resolve(name)
	return c
}

// Is reports whether the command has an operation of the action. A nil command has none.
func (c *RemedyCommand) Is(a Action) bool {
	return c != nil && slices.ContainsFunc(a.routes, func(r Route) bool { return r.Operation == c.Operation })
}

func (c *RemedyCommand) missingFlags(words []string) (flags string) {
	hasPrefix := func(prefix string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.HasPrefix(word, prefix) })
	}
	if c.Tenant == "" || words[1] == "system" || words[1] == "tenant" || hasPrefix(resource.Tenant(c.Tenant)+"/") {
		return ""
	}

	arguments := words[min(3, len(words)):] // a cluster may be named like a noun or a verb
	if c.Cluster != "" && !slices.Contains(words, "-c") && !slices.Contains(arguments, c.Cluster) && !hasPrefix(c.Cluster+"/") {
		flags = " -c " + c.Cluster
	}
	if !slices.Contains(words, "-T") {
		flags += " -T " + c.Tenant
	}
	return flags
}

// Qualify applies NewCommand to each command in backquotes. An agent, for example, writes remedies without knowing its tenant.
func Qualify(name, text string) string {
	parts := strings.Split(text, "`")
	for i := 1; i < len(parts)-1; i += 2 {
		parts[i] = NewCommand(name, parts[i]).Line
	}
	return strings.Join(parts, "`")
}

// Run sets a remedy that is one command.
func (c Condition) Run(line string) Condition {
	c.Command = NewCommand(c.Resource, line)
	c.Remedy = c.Command.Line
	return c
}

// Fix sets a remedy that is a command within a sentence. {} marks its place, unless the sentence already quotes it.
func (c Condition) Fix(sentence, line string) Condition {
	c.Command = NewCommand(c.Resource, line)
	c.Remedy = strings.Replace(Qualify(c.Resource, sentence), "{}", "`"+c.Command.Line+"`", 1)
	return c
}

// Via names the operation and the resource of the command that Run or Fix has set.
func (c Condition) Via(a Action) Condition {
	if c.Command == nil {
		return c
	}

	command := *c.Command // other conditions may share it
	command.Operation, command.Resource = a.resolve(c.Resource)
	c.Command = &command
	return c
}

// Do sets a remedy that has no command of its own, such as a repair by hand or the remedy of an error.
func (c Condition) Do(text string) Condition {
	c.Remedy, c.Command = Qualify(c.Resource, text), nil
	return c
}

// Offer adds a command to the remedy of Do, and leaves its text alone. Use it if one operation fits, whatever that text says.
func (c Condition) Offer(line string, a Action) Condition {
	c.Command = a.Command(c.Resource, line)
	return c
}
