package cli

import (
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// FreezeText describes a freeze in one line: scope, actor, start, end and reason.
func (s *Session) FreezeText(f api.Freeze) string {
	until := ""
	if !f.Until.IsZero() {
		until = " until " + s.At(f.Until)
	}
	return fmt.Sprintf("%s by %s %s%s: %s", f.Scope, resource.ActorName(f.Actor), s.Ago(f.Since), until, f.Reason)
}

// Notes returns the lines to print below a table: the freeze, if any, and the conditions.
func (s *Session) Notes(f *api.Freeze, conditions []api.Condition) string {
	var lines []string
	if f != nil {
		lines = append(lines, "frozen: "+term.OneLine(s.FreezeText(*f)))
	}
	for _, c := range conditions {
		lines = append(lines, fmt.Sprintf("%s: %s\n  do:  %s", c.Severity, term.OneLine(c.Message), term.OneLine(c.Remedy)))
	}
	return strings.Join(lines, "\n")
}
