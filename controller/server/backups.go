package server

import (
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cli"
)

// backups returns the service that creates and verifies this controller's backups.
func (s *Server) backups(kek *keyring.KEK) (*backup.Backups, error) {
	o, err := s.cfg.Backup.Options()
	if err != nil {
		return nil, err
	}
	if o.Migrations, err = state.Numbers(Modules()); err != nil {
		return nil, err
	}
	o.Scratch, o.Controller, o.SystemID, o.Version = s.cfg.DataDir, s.in.Name, s.in.SystemID, cli.Version
	o.Jobs, o.Archive = s.jobs, s.dom.Archive
	return backup.New(s.dom.Store, rest.Log(s.dom.Node), kek, s.dom.Keyring.Recipients, s.dom.Node.IsLeader,
		clockwork.NewRealClock(), s.log, o), nil
}
