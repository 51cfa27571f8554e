package cassandra

import (
	"bufio"
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"strconv"
)

// WhyNoBoringSSL says why a started Cassandra may be using Java's TLS, or returns "". Cassandra loads the library at its start, also
// without TLS, and logs no failure. So the memory map of the process is the evidence, whatever the cause is.
func (o Options) WhyNoBoringSSL(pid int) string {
	const unknown = "the agent cannot see whether Cassandra has loaded BoringSSL; run it with Cassandra's user and group"
	maps, err := os.Open(filepath.Join(cmp.Or(o.Proc, "/proc"), strconv.Itoa(pid), "maps"))
	if err != nil {
		return unknown
	}
	defer maps.Close()

	lines := bufio.NewScanner(maps)
	for lines.Scan() {
		// A load that fails on a noexec mount leaves the library's read-only part in the map.
		isCode := bytes.Contains(lines.Bytes(), []byte(" r-xp "))
		if isCode && bytes.Contains(lines.Bytes(), []byte("libnetty_tcnative")) {
			return ""
		}
	}
	if lines.Err() != nil {
		return unknown
	}
	return "Cassandra has not loaded BoringSSL: set -Dio.netty.native.workdir to a folder that it can write and that is not noexec, " +
		"check that netty-tcnative is built for this processor, and restart it"
}
