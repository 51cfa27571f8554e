// Package cause is the catalogue of what securing, rollouts and rotations wait for, and of what an operator can do about it.
//
// An engine returns a Cause: a code with fields. Only readers word it, so csm, alerts and the browser say the same. No rule reads the
// words, and the state does not hold them, so they may change in any release.
package cause

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// A Code names an entry of the catalogue.
type Code string

// Cause is one thing that stands in the way. Its entries say which fields it has.
type Cause struct {
	Code  Code `json:"code" example:"seen-down" doc:"tells apart the causes of one reason; a release may add some"`
	Case  Code `json:"case,omitempty" doc:"the situation, if it changes the message or the remedy"`
	WayOn Code `json:"wayOn,omitempty" doc:"how the run can go on although the cause stays"`

	Node   string `json:"node,omitempty" doc:"a node's full name, or the address of a member without an agent"`
	Others string `json:"others,omitempty" doc:"the other nodes or resources that take part"`
	Name   string `json:"name,omitempty" doc:"the member, run, CA or file that it is about"`
	Store  string `json:"store,omitempty"`
	Port   string `json:"port,omitempty"`
	Client string `json:"client,omitempty"`
	State  string `json:"state,omitempty" doc:"of a run, or of a member in the ring"`

	Count int       `json:"count,omitempty"`
	Of    int       `json:"of,omitempty"`
	Time  time.Time `json:"time,omitzero"`

	Verb   string `json:"verb,omitempty" doc:"the operation that takes the exception"`
	Except string `json:"except,omitempty"`

	Detail string `json:"detail,omitempty" doc:"text from an agent, Cassandra, an operator or another check"`
	Advice string `json:"advice,omitempty" doc:"the remedy that came with the detail"`
}

// An entry has the words for a code, with fields in braces. The entry of a Case or a WayOn has {} for the words so far, and leaves
// them alone where it has none.
type entry struct{ message, remedy string }

// actions has the REST form of the first command in an entry's remedy.
var actions = map[Code]health.Action{}

var catalogue = map[Code]entry{}

func define(code Code, message, remedy string) Code {
	if _, taken := catalogue[code]; taken {
		panic("cause: " + code + " is defined twice")
	}

	catalogue[code] = entry{message, remedy}
	return code
}

func (c Code) via(a health.Action) Code {
	actions[c] = a
	return c
}

// Message says what stands in the way. A detail follows it, unless the entry has a place for one.
func (c Cause) Message() string {
	own := catalogue[c.Code].message
	if c.Detail != "" && !strings.Contains(own, "{detail}") {
		own += ": {detail}"
	}
	return c.fill(wrap(own, catalogue[c.Case].message, catalogue[c.WayOn].message), "")
}

// Remedy says what an operator can do, or returns "". Its commands name the cluster, so that they work in any context.
func (c Cause) Remedy(cluster string) string { return c.fillRemedy(c.remedyTemplate(), cluster) }

func (c Cause) remedyTemplate() string {
	return wrap(catalogue[c.Code].remedy, catalogue[c.Case].remedy, catalogue[c.WayOn].remedy)
}

func (c Cause) fillRemedy(template, cluster string) string {
	return health.Qualify(cluster, strings.TrimPrefix(c.fill(template, cluster), ". "))
}

// Command returns the first command of the remedy with its operation and resource, or nil if the catalogue names no operation for it.
func (c Cause) Command(cluster string) *health.RemedyCommand {
	code := c.Code
	for _, outer := range []Code{c.Case, c.WayOn} {
		if remedy := catalogue[outer].remedy; remedy != "" && !strings.Contains(remedy, "{}") {
			code = outer
		}
	}
	action, found := actions[code]
	if !found {
		return nil
	}

	about := cluster
	if resource.Segment(c.Node, "nodes") != "" {
		about = c.Node
	}
	command := action.Command(about, c.fill(catalogue[code].firstCommand(), cluster))
	if command.Operation == "" { // a member without an agent is no resource
		return nil
	}
	return command
}

func (e entry) firstCommand() string {
	_, rest, _ := strings.Cut(e.remedy, "`")
	line, _, _ := strings.Cut(rest, "`")
	return line
}

func wrap(template string, around ...string) string {
	for _, outer := range around {
		if outer != "" {
			template = strings.Replace(outer, "{}", template, 1)
		}
	}
	return template
}

// fill reads the template once, so braces within a field stay text.
func (c Cause) fill(template, cluster string) string {
	var out strings.Builder
	for {
		text, rest, found := strings.Cut(template, "{")
		out.WriteString(text)
		if !found {
			return out.String()
		}

		var name string
		name, template, _ = strings.Cut(rest, "}")
		out.WriteString(c.field(name, cluster))
	}
}

func (c Cause) field(name, cluster string) string {
	switch name {
	case "node":
		return cmp.Or(resource.Short(c.Node), c.Node)
	case "id":
		return resource.Last(c.Node)
	case "cluster":
		return resource.Last(cluster)
	case "others":
		return c.Others
	case "name":
		return c.Name
	case "store":
		return c.Store
	case "port":
		return c.Port
	case "client":
		return c.Client
	case "state":
		return c.State
	case "count":
		return strconv.Itoa(c.Count)
	case "of":
		return strconv.Itoa(c.Of)
	case "time":
		return duration.FormatTime(c.Time)
	case "second":
		return c.Time.UTC().Format(time.TimeOnly) + " UTC"
	case "verb":
		return c.Verb
	case "except":
		return c.Except
	case "detail":
		return c.Detail
	case "advice":
		return c.Advice
	}
	return "{" + name + "}"
}
