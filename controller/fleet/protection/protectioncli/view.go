package protectioncli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// maxNotes keeps the answer on one screen if many nodes have the same problem.
const maxNotes = 5

func view(s *cli.Session, p api.ClusterProtections) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "PROTECTION"}, {Name: "REQUIRED"}, {Name: "STATE"}, {Name: "LAST TRIED"}}}
	for _, x := range p.Protections {
		state, tried := x.State, x.Untested
		switch {
		case x.Proof == "" && x.Required:
			state, tried = "", "see csm db check"
		case x.State == "partly":
			state = fmt.Sprintf("on %d of %d nodes", x.Nodes, p.Nodes)
		case !x.TestTime.IsZero():
			tried = s.Ago(x.TestTime)
		}
		t.Rows = append(t.Rows, []string{x.Name, cli.YesNo(x.Required), state, tried})
	}

	if id := resource.Last(p.Cluster); !slices.ContainsFunc(p.Protections, func(x api.Protection) bool { return x.Required }) {
		return term.View{Table: t, Note: portNotes(p) +
			"`csm cluster secure " + id + "` turns them on. `csm protection keep " + id + "` requires those that are on."}
	}
	return term.View{Table: t, Note: strings.TrimSpace(openNotes(p) + notes(s, p))}
}

// portNotes names the ports that are open or unknown in a cluster without protections.
func portNotes(p api.ClusterProtections) (text string) {
	for _, d := range p.OpenDoors {
		if !slices.ContainsFunc(p.Protections, func(x api.Protection) bool { return x.Name == d.Name }) {
			text += term.OneLine("Open: "+d.Message+"; "+d.Remedy) + "\n"
		}
	}
	return text
}

// openNotes shows the key exchange of the ports, and what stays open although no condition reports it.
func openNotes(p api.ClusterProtections) (text string) {
	nodes := map[string]int{}
	for _, x := range p.KeyExchanges {
		nodes["internode "+cmp.Or(x.Internode, "unknown")+", CQL "+cmp.Or(x.CQL, "unknown")]++
	}
	for _, groups := range slices.Sorted(maps.Keys(nodes)) {
		text += fmt.Sprintf("Key exchange on %d of %d nodes: %s\n", nodes[groups], p.Nodes, term.OneLine(groups))
	}

	for _, d := range p.OpenDoors {
		isRequired := func(x api.Protection) bool { return x.Name == d.Name && x.Required }
		hasCondition := func(x api.ClusterPort) bool {
			return fmt.Sprint("port-", x.Port) == d.Name && !x.Accepted && x.Access != "read-only"
		}
		if !slices.ContainsFunc(p.Protections, isRequired) && !slices.ContainsFunc(p.Ports, hasCondition) {
			text += term.OneLine("Still open: "+d.Message+"; "+d.Remedy) + "\n"
		}
	}
	return text
}

func repairView(s *cli.Session, weaker int, p api.ClusterProtections) term.View {
	text := fmt.Sprintf("Repaired the settings of %d of %d weakened nodes. No node was restarted.\n", max(weaker-len(p.WeakerFiles), 0), weaker)
	if weaker == 0 {
		text = "No agent reports a weaker cassandra.yaml.\n"
	}
	if more := notes(s, p); more != "" {
		text += more + "\n"
	}
	return term.View{Prose: true, Text: text}
}

func notes(s *cli.Session, p api.ClusterProtections) string {
	problems := slices.DeleteFunc(slices.Clone(p.Conditions), func(c api.Condition) bool { return c.Severity == "info" })
	if len(problems) <= maxNotes {
		return s.Notes(nil, problems)
	}
	return fmt.Sprintf("%s\nand %d more: csm doctor %s", s.Notes(nil, problems[:maxNotes]), len(problems)-maxNotes, resource.Last(p.Cluster))
}
