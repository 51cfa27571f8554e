package registry_test

import _ "github.com/cassandra-security-manager/csm/test/harness/loopback" // made-up names reach no DNS server
