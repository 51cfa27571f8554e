package cassandra_test

import (
	"strings"
	"testing"
)

func TestOnlyALoadedBoringSSLCounts(t *testing.T) {
	const mapped = "7f01-7f02 r-xp 00000000 08:01 42 /tmp/"
	f := newFolder(t)
	f.write(f.proc+"/1/maps", mapped+"libnetty_tcnative_linux_x86_64123.so (deleted)\n")
	f.write(f.proc+"/2/maps", mapped+"libnetty_transport_native_epoll_x86_64123.so (deleted)\n"+mapped+"netty-tcnative-boringssl-static.jar\n")
	f.write(f.proc+"/3/maps", "7f01-7f02 r--p 00000000 08:01 42 /noexec/libnetty_tcnative_linux_x86_64123.so (deleted)\n")

	for pid, want := range map[int]string{1: "", 2: "native.workdir", 3: "native.workdir", 4: "cannot see"} {
		if got := f.o.WhyNoBoringSSL(pid); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("process %d: got %q, want %q", pid, got, want)
		}
	}
}
