package reload

import "testing"

func TestEachCommandGoesToWhereJMXListensNow(t *testing.T) {
	var running target
	c := ByNodetool("127.0.0.1", 7199)
	c.Way, c.FindJMX = Auto, func() (string, uint16) { return running.host, running.port }

	for _, running = range []target{{host: "127.0.0.1", port: 7299}, {host: "::1", port: 7199}} {
		got, err := targetOf(c.Current().Args)
		if err != nil {
			t.Fatal(err)
		}
		if got.host != running.host || got.port != running.port {
			t.Errorf("got %s port %d, want %s port %d", got.host, got.port, running.host, running.port)
		}
	}
}
