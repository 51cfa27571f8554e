package main

import (
	"strings"

	"github.com/cassandra-security-manager/csm/controller/ops/restore/ended"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// addEndedAccess says how far the record of ended access reaches, and what it ends.
func addEndedAccess(p *term.Pairs, r ended.Report) {
	p.Add("ended access", "%s", r.Reach())
	for _, problem := range r.Problems {
		p.Add("warning", "%s", problem)
	}

	for _, g := range r.Groups {
		label := "ends again"
		if g.IsManual {
			label = "end by hand"
		}
		p.Add(label, "%s", strings.TrimSuffix(g.String()+"; "+g.Next, "; "))
	}
}
