package supervisor

import (
	"os"
	"slices"
	"strconv"

	"github.com/cassandra-security-manager/csm/agent/procfs"
)

// maxDepth bounds a walk up the process tree, which may change meanwhile.
const maxDepth = 64

// lineage is how a Cassandra relates to the process above it.
type lineage struct {
	// owner is the nearest ancestor that is process 1 or no wrapper. It is zero if it is hidden.
	owner procfs.Process
	// isForeground is true after `cassandra -f`.
	isProcessOne, isForeground bool

	// The rest is set only if the owner is process 1. isOldestChild is true if it has started Cassandra, or its wrapper, first.
	isOldestChild, sharesOutput, sharesSession bool
	// ownsCaller is true if the process that asks descends from the owner too. After `docker exec` it does not.
	ownsCaller bool
}

func readLineage(table procfs.Table, pid, caller int) lineage {
	cassandra := table.Process(pid)
	l := lineage{isProcessOne: pid == 1, isForeground: slices.Contains(cassandra.Args, "-Dcassandra-foreground=yes")}

	child := cassandra
	for _, ancestor := range ancestors(table, cassandra) {
		if ancestor.PID == 1 || !isWrapper(ancestor.Args) {
			l.owner = ancestor
			break
		}
		child = ancestor
	}
	if l.owner.PID != 1 {
		return l
	}

	// Only an init needs the answer, and it costs a pass over the table.
	l.isOldestChild = programAmong(l.owner.Args, inits) != "" && isOldestChild(table, child)

	output := cassandra.Link("fd/1")
	l.sharesOutput = output != "" && output != os.DevNull && output == l.owner.Link("fd/1")

	session := number(child, "NSsid") // 0 if its leader is outside the container
	l.sharesSession = session != 0 && session == number(l.owner, "NSsid")
	l.ownsCaller = slices.ContainsFunc(ancestors(table, table.Process(caller)), func(p procfs.Process) bool { return p.PID == 1 })
	return l
}

// ancestors returns the parent first.
func ancestors(table procfs.Table, p procfs.Process) (all []procfs.Process) {
	for range maxDepth {
		parent := number(p, "PPid")
		if parent == 0 {
			break
		}
		p = table.Process(parent)
		all = append(all, p)
	}
	return all
}

// isOldestChild compares PIDs, because an init starts its command before any other process of the container exists.
func isOldestChild(table procfs.Table, child procfs.Process) bool {
	return !slices.ContainsFunc(table.Processes(), func(p procfs.Process) bool { return p.PID < child.PID && number(p, "PPid") == 1 })
}

// number returns the first value of a line of the process's status, or 0.
func number(p procfs.Process, line string) int {
	values := p.Status()[line]
	if len(values) == 0 {
		return 0
	}
	n, _ := strconv.Atoi(values[0]) // 0 after an error
	return n
}
