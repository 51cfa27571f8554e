package guard

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Status compares cassandra.yaml with the required protections.
type Status struct {
	// Informed is true once a controller has sent this run of the agent a target.
	Informed bool     `json:"informed,omitempty"`
	Required []string `json:"required,omitempty"`
	// Lacking are the protections that the file lacks, and Keys the options that differ.
	Lacking   []string `json:"lacking,omitempty"`
	Keys      []string `json:"keys,omitempty"`
	MayEdit   bool     `json:"mayEdit,omitempty"`
	Automatic bool     `json:"automatic,omitempty"`
	Contested bool     `json:"contested,omitempty"`
	Problem   string   `json:"problem,omitempty"`
}

// Status returns what the commands on the node show.
func (g *Guard) Status() Status {
	return Status{Informed: g.informed, Required: g.Required, Lacking: g.Lacking(), Keys: g.weakerKeys(),
		MayEdit: g.runner.Site.ManageYAML, Automatic: g.automatic, Contested: !g.Contested.IsZero(), Problem: g.problem}
}

// Summary names the required protections, and says when the agent repairs them.
func (s Status) Summary() string {
	repairs := "the agent repairs cassandra.yaml by itself"
	switch {
	case !s.MayEdit:
		repairs = "the agent may not repair cassandra.yaml"
	case !s.Automatic:
		repairs = "the agent repairs cassandra.yaml only on request"
	case s.Contested:
		repairs = "another program keeps undoing the repairs, so the agent repairs only on request and before a start"
	}
	return "the cluster requires " + strings.Join(s.Required, ", ") + "; " + repairs
}

// Weakness describes a weaker file. Both results are empty if there is none.
func (s Status) Weakness() (message, remedy string) {
	if len(s.Lacking) == 0 {
		return "", ""
	}

	message = fmt.Sprintf("with this cassandra.yaml, Cassandra starts without %s (options that differ: %s)",
		strings.Join(s.Lacking, ", "), strings.Join(s.Keys, ", "))
	if s.Problem != "" {
		message += ". It was not repaired: " + s.Problem
	}

	switch {
	case !s.MayEdit:
		return message, "write the settings of `csm protection export` into the file"
	case s.Contested:
		return message, "give the settings of `csm protection export` to the tool that writes the file, then run `csm protection repair`"
	}
	return message, "run `csm protection repair`"
}

// Facts returns the guard's part of the node's report. It is nil while there is nothing to keep, and before a new
// node's first write, so that the controllers do not page for a stock file.
func (g *Guard) Facts() *agentv1.GuardFacts {
	if len(g.Required) == 0 || g.firstWriteDue {
		return nil
	}

	f := &agentv1.GuardFacts{Required: g.Required, DeclareTime: timestamppb.New(g.Declared), Automatic: g.automatic,
		Repair: g.Answered, Problem: clip.Bytes(g.problem, 500), RepairedKeys: g.RepairedKeys, Contested: !g.Contested.IsZero()}
	if len(g.Repairs) > 0 {
		f.RepairTime = timestamppb.New(g.Repairs[len(g.Repairs)-1])
	}
	return f
}
