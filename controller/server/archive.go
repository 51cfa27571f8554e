package server

import (
	"github.com/cassandra-security-manager/csm/controller/audit/auditarchive"
	"github.com/cassandra-security-manager/csm/controller/fleet/history"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archiveapi"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivebucket"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// archiveSources are the parts of the state whose old records move to the archive.
var archiveSources = []archive.Source{ledger.ArchiveSource(), auditarchive.Source()}

func archiveModule() state.Module {
	return archive.Module(archiveSources, ledger.PruneHistory, history.Prune, rotation.PruneRollouts)
}

func (s Services) archive() feature.Feature {
	d := archiveapi.Deps{Archive: s.Archive, Sources: archiveSources, Bucket: s.ArchiveBucket}
	if s.Backups != nil {
		d.FromBackups = s.Backups.RecoverSegments
	}
	return archiveapi.Feature(s.Env, d)
}

// useArchiveBucket adds the configured bucket to the archive's store. The temporary system of a drill must not have it.
func (s *Server) useArchiveBucket() (err error) {
	if s.archiveBucket, err = s.cfg.Archive.Open(s.cfg.S3, s.in.SystemID); s.archiveBucket != nil {
		s.dom.Archive.Store = archivebucket.Copied{Store: s.dom.Archive.Store, Copy: s.archiveBucket, Catalog: s.dom.Archive}
	}
	return err
}
