package systemauth

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/internal/clip"
)

// safeReplicas is the least number of replicas whose quorum survives the loss of one.
const safeReplicas = 3

// Weakness says why the loss of one node can stop logins. It is zero if it cannot.
type Weakness struct {
	Message string
	// Advised is the replication to work up to, in CQL.
	Advised string
	// NeedsThirdNode says that a data centre of two nodes must grow first.
	NeedsThirdNode bool
}

// JudgeReplication asks for three replicas in each data centre, or for one on each node of a smaller one. nodes counts by data centre.
func JudgeReplication(options map[string]string, nodes map[string]int) (w Weakness) {
	simple := strings.HasSuffix(options["class"], "SimpleStrategy")
	if !simple && !strings.HasSuffix(options["class"], "NetworkTopologyStrategy") { // such as EverywhereStrategy
		return Weakness{}
	}

	var weak []string
	var advised string
	for _, dc := range slices.Sorted(maps.Keys(nodes)) {
		has, _ := strconv.Atoi(options[dc]) // a data centre that is not named has none
		if simple {
			has, _ = strconv.Atoi(options["replication_factor"])
		}
		needs := min(safeReplicas, nodes[dc])
		if has < needs {
			weak = append(weak, fmt.Sprintf("%d for %d nodes in %s", has, nodes[dc], dc))
		}
		if has < needs && needs == 2 { // a quorum of two replicas is both
			w.NeedsThirdNode, needs = true, safeReplicas
		}
		advised += fmt.Sprintf(", '%s': %d", strings.ReplaceAll(dc, "'", "''"), max(has, needs))
	}

	switch {
	case simple && len(nodes) > 1:
		w.Message = "system_auth uses SimpleStrategy, whose replicas ignore data centres"
	case len(weak) > 0:
		w.Message = "system_auth has too few replicas (" + clip.Ellipsis(strings.Join(weak, ", "), 300) + ")"
	default:
		return Weakness{}
	}

	w.Advised = "{'class': 'NetworkTopologyStrategy'" + advised + "}"
	return w
}
