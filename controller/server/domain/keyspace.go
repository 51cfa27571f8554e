package domain

import (
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivering"
	"github.com/cassandra-security-manager/csm/controller/ledger/cassandra"
	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
)

// ledgerTables are the tables of the ledger on Cassandra.
var ledgerTables = []keyspace.Table{cassandra.Table, archivering.Table}

// NewKeyspace returns the keyspace of the ledger with all its tables. It connects once the features run.
func NewKeyspace(c keyspace.Config) *keyspace.Keyspace { return keyspace.New(c, ledgerTables...) }
