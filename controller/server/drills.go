package server

import (
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server/drillwork"
)

// drills returns this controller's drill service, and registers its work for drills that other controllers run.
func (s *Server) drills() *drill.Drills {
	w := &drillwork.Work{Config: s.cfg, Installation: s.in, Identity: s.id, Domain: s.dom, Modules: Modules(), KEK: s.keeper.KEK, Backups: s.copies,
		Tokens: s.tokens, Uses: s.uses, Vault: s.vault, Logger: s.log}
	d := drill.New(drill.Options{Name: s.in.Name, Store: s.dom.Store, Log: rest.Log(s.dom.Node), Quorum: s.dom.Node,
		Gates: drillGates, LastVerified: s.copies.LastVerified,
		Newest: func(ctx context.Context) (string, error) { b, err := w.NewestBackup(ctx); return b.Controller, err },
		Tokens: func(ctx context.Context) (out []drill.Token, err error) {
			all, err := s.peers.Tokens(ctx, s.tokens)
			for _, t := range all {
				out = append(out, drill.Token{Controller: t.Controller,
					Name: strings.TrimPrefix(t.Name, "system/tokens/"+t.Controller+"."), Ready: t.State == "ready"})
			}
			return out, err
		}, Logger: s.log})
	s.drill.Work = map[string]drill.Work{drill.Restore: w.Restore, drill.TokenLost: w.Sign}
	s.drill.Serve(d)
	return d
}
