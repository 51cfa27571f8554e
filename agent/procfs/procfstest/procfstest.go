// Package procfstest writes process tables for tests.
package procfstest

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Process is an entry of a table. It started an hour ago.
type Process struct {
	// PID is 0 for a hidden process, which shows only its sockets.
	PID, UID          int
	Args, Environment []string
	// Listens holds addresses with ports.
	Listens []string
}

// Write replaces the table in a folder.
func Write(t testing.TB, dir string, processes ...Process) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	write := func(name, text string) {
		t.Helper()
		must(os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		must(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}

	must(os.RemoveAll(dir))
	write("uptime", "3601.00 0.00\n")

	sockets := "sl local_address rem_address st tx_queue:rx_queue tr:when retrnsmt uid timeout inode\n"
	for _, p := range processes {
		folder := fmt.Sprint(p.PID, "/")
		if p.PID != 0 {
			write(folder+"cmdline", strings.Join(p.Args, "\x00"))
			write(folder+"environ", strings.Join(p.Environment, "\x00"))
			write(folder+"stat", fmt.Sprint(p.PID, " (java)", strings.Repeat(" 0", 19), " 100"))
			write(folder+"fd/0", "")
		}

		for i, text := range p.Listens {
			address := netip.MustParseAddrPort(text)
			host, inode := "", p.PID<<16|int(address.Port())
			for word := range slices.Chunk(address.Addr().AsSlice(), 4) {
				host += fmt.Sprintf("%08X", binary.NativeEndian.Uint32(word))
			}
			sockets += fmt.Sprintf("0: %s:%04X 00000000:0000 0A 0:0 0:0 0 %d 0 %d\n", host, address.Port(), p.UID, inode)
			if p.PID != 0 {
				must(os.Symlink(fmt.Sprintf("socket:[%d]", inode), filepath.Join(dir, folder, "fd", fmt.Sprint(i+3))))
			}
		}
	}
	write("net/tcp", sockets)
}

// Cassandra returns process 7, which runs with a cassandra.yaml and these options.
func Cassandra(config string, options ...string) Process {
	args := append([]string{"java", "-Dcassandra.config=file://" + config}, options...)
	return Process{PID: 7, UID: 999, Args: append(args, "org.apache.cassandra.service.CassandraDaemon")}
}
