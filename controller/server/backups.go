package server

import (
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/s3/s3api"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cli"
)

// backups returns the service that creates and verifies this controller's backups.
func (s *Server) backups(kek *keyring.KEK) (*backup.Backups, error) {
	o, err := s.cfg.Backup.Options(s.cfg.S3, s.in.SystemID)
	if err != nil {
		return nil, err
	}
	if o.Migrations, err = state.Numbers(Modules()); err != nil {
		return nil, err
	}
	o.Scratch, o.Controller, o.Version = s.cfg.DataDir, s.in.Name, cli.Version
	o.Jobs, o.Archive, o.ArchiveBucket = s.jobs, s.dom.Archive, s.archiveBucket
	return backup.New(s.dom.Store, rest.Log(s.dom.Node), kek, s.dom.Keyring.Recipients, s.dom.Node.IsLeader,
		clockwork.NewRealClock(), s.log, o), nil
}

func (s Services) buckets() feature.Feature {
	backups, segments := s3api.Use{Section: "backup"}, s3api.Use{Section: "archive"}
	if s.Backups != nil {
		backups.Bucket = s.Backups.Bucket
	}
	if s.ArchiveBucket != nil {
		segments.Bucket = s.ArchiveBucket.Bucket
	}
	return s3api.Feature(s.Env, backups, segments)
}
