package drillwork

import (
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Drills returns the service that coordinates drills, and gives member the work for the drills of any coordinator.
func (w *Work) Drills(member *drill.Member, quorum drill.Quorum, gates drill.Gates) *drill.Drills {
	d := drill.New(drill.Options{Name: w.Installation.Name, Store: w.Domain.Store, Log: rest.Log(quorum), Quorum: quorum, Gates: gates,
		LastBackup: w.Backups.LastCreated, Newest: w.holderOfNewestBackup, Tokens: w.listTokens, Logger: w.Logger})
	member.Work = map[string]drill.Work{drill.Restore: w.Restore, drill.TokenLost: w.Sign}
	member.Serve(d)
	return d
}

func (w *Work) holderOfNewestBackup(ctx context.Context) (controller string, err error) {
	b, err := w.NewestBackup(ctx)
	return b.Controller, err
}

func (w *Work) listTokens(ctx context.Context) (out []drill.Token, err error) {
	all, err := w.Peers.Tokens(ctx, w.Tokens)
	for _, t := range all {
		name := strings.TrimPrefix(t.Name, "system/tokens/"+t.Controller+".")
		out = append(out, drill.Token{Controller: t.Controller, Name: name, Ready: t.State == "ready"})
	}
	return out, err
}
