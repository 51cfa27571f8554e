package cassandra

import "github.com/cassandra-security-manager/csm/agent/procfs"

// WhyNoBoringSSL says why a started Cassandra may be using Java's TLS, or returns "". Cassandra loads the library at its start, also
// without TLS, and logs no failure. So the memory map of the process is the evidence, whatever the cause is.
func (o Options) WhyNoBoringSSL(pid int) string {
	switch loaded, err := procfs.Table(o.Proc).Process(pid).HasLoaded("libnetty_tcnative"); {
	case loaded:
		return ""
	case err != nil:
		return "the agent cannot see whether Cassandra has loaded BoringSSL; run it with Cassandra's user and group"
	}
	return "Cassandra has not loaded BoringSSL: set -Dio.netty.native.workdir to a folder that it can write and that is not noexec, " +
		"check that netty-tcnative is built for this processor, and restart it"
}
