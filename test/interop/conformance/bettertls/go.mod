module github.com/cassandra-security-manager/csm/test/interop/conformance/bettertls

go 1.27.0

require (
	github.com/Netflix/bettertls v0.0.0-20250909192348-e1e99e353074
	github.com/cassandra-security-manager/csm v0.0.0
)

require (
	github.com/cloudflare/circl v1.7.0 // indirect
	github.com/google/uuid v1.6.0 // indirect
	golang.org/x/crypto v0.62.0 // indirect
	golang.org/x/sys v0.51.0 // indirect
	golang.org/x/text v0.45.0 // indirect
	google.golang.org/genproto/googleapis/rpc v0.0.0-20261221170044-6871568f69e5 // indirect
	google.golang.org/grpc v1.86.0 // indirect
	google.golang.org/protobuf v1.36.12 // indirect
)

replace github.com/cassandra-security-manager/csm => ../../../..
