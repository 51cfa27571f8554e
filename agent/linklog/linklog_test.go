package linklog_test

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/linklog"
)

func line(from, socket, encryption string) string {
	return fmt.Sprintf("INFO  [Messaging-EventLoop-3-1] 2026-03-01T10:00:00,000 InboundConnectionInitiator.java:561 - %s:7000(%s)->"+
		"/10.0.0.1:7000-SMALL_MESSAGES-9c1f03aa messaging connection established, version = 12, framing = CRC, encryption = %s\n",
		from, socket, encryption)
}

const tls = "encrypted(factory=openssl;protocol=TLSv1.3;cipher=TLS_AES_128_GCM_SHA256)"

func TestOpenConnectionsAreJudgedByTheirNewestLine(t *testing.T) {
	dir := t.TempDir()
	log, memory := filepath.Join(dir, "system.log"), filepath.Join(dir, "memory")
	follower := linklog.New(memory)
	expect := func(text, want string, open ...string) {
		t.Helper()
		var remotes []netip.AddrPort
		for _, o := range open {
			remotes = append(remotes, netip.MustParseAddrPort(o))
		}
		if err := os.WriteFile(log, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := follower.Check(log, remotes)
		if got := fmt.Sprint(c.GetEncrypted(), c.GetPlaintextPeers(), c.GetUnknownPeers()); err != nil || got != want {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
	text := line("/10.0.0.2", "/10.0.0.2:1", "unencrypted") + line("/10.0.0.2", "/10.0.0.2:1", tls) + strings.Repeat("x", 50_000) + "\n" +
		line("n3.example/10.0.0.3", "/192.168.0.3:2", "unencrypted") + line("/[fd00:0:0:0:0:0:0:4]", "/[fd00:0:0:0:0:0:0:4]:3", tls) +
		line("/10.0.0.5", "/10.0.0.5:4", "unencrypted") + line("/10.0.0.6", "/10.0.0.6:5", tls)
	open := []string{"10.0.0.2:1", "192.168.0.3:2", "[fd00::4]:3", "10.0.0.6:5"}
	expect(strings.TrimSuffix(text, "\n"), "2 [10.0.0.3] [10.0.0.6]", open...) // the last line is not complete
	expect(text, "3 [10.0.0.3] []", open...)

	follower = linklog.New(memory)
	expect("", "3 [10.0.0.3] []", open...) // after a rotation of the log and a restart of the agent
	expect("", "0 [] []")
	expect("", "0 [] [10.0.0.2]", "10.0.0.2:1") // another connection from the same port

	if _, err := follower.Check(log+".missing", nil); err == nil {
		t.Error("a missing log counts as one without links")
	}
}
