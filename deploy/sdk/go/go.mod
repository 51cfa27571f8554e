module github.com/cassandra-security-manager/csm/deploy/sdk/go

go 1.27.0
