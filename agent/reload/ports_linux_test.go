package reload_test

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/reload"
)

func TestNodetoolIsAskedForPortsIfMembersOnOneAddressDiffer(t *testing.T) {
	const nodetool = `[ "$1" = -pp ] && a=:7000 b=:7001
		echo "d03783d7-b468-3c1a-82f1-8e30b2edde8b: [10.0.0.1$a]"; echo "UNREACHABLE: [10.0.0.1$b]"`
	commands := map[string]reload.Command{
		"/c.yaml": {Path: "/bin/sh", Args: []string{"-c", nodetool, "nodetool", "reloadssl"}, Timeout: time.Minute},
	}

	h, err := reload.Over(func() (io.ReadWriteCloser, error) {
		agent, helper := net.Pipe()
		go func() { _ = reload.Serve(t.Context(), helper, commands) }() // the call reports a failure
		return agent, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()

	got, err := h.Reloader("/c.yaml").(reload.SchemaReader).SchemaVersions(t.Context())
	if want := "UNREACHABLE: [10.0.0.1:7001]"; err != nil || !strings.Contains(got, want) {
		t.Errorf("got %q, %v, want %q in it", got, err, want)
	}
}
