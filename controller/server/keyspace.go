package server

import (
	"github.com/cassandra-security-manager/csm/controller/audit/auditarchive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivebucket"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivering"
	"github.com/cassandra-security-manager/csm/controller/ledger/cassandra"
	"github.com/cassandra-security-manager/csm/controller/ledger/ledgerapi"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/ops/keyspaceapi"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

func (s Services) keyspace() feature.Feature {
	return keyspaceapi.Feature(s.Env, keyspaceapi.Deps{Keyspace: s.Keyspace, Authorities: s.Authorities, Issuance: s.Issuance,
		InUse: outbox.InUse})
}

func (s Services) ledger() feature.Feature {
	store := &cassandra.Store{Keyspace: s.Keyspace, State: s.Env.Store, Log: s.Env.Log, Keys: s.Keyring, Clock: s.Env.Clock}
	return ledgerapi.Feature(s.Env, ledgerapi.Deps{Config: s.Config.Ledger,
		Migrator: cassandra.Migrator{Store: store, MoveHistory: s.historyMover().Migrate}})
}

func (s Services) historyMover() archivering.Mover {
	return archivering.Mover{Archive: s.Archive, Events: auditarchive.Source(), ToCassandra: outbox.ToCassandra}
}

func (s Services) history() feature.Feature {
	f := archivering.Feature(s.Env, s.historyMover(), s.Keyspace)
	if s.ArchiveBucket != nil {
		s.Archive.Ledger = archivebucket.Copied{Store: s.Archive.Ledger, Copy: s.ArchiveBucket, Catalog: s.Archive}
	}
	return f
}
