package node

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

func TestAnUnaskedCheckReportsOnlyThatHintsWereDelivered(t *testing.T) {
	inst := &cassandra.Instance{HintsDir: t.TempDir()}
	write := func(host string) string {
		path := filepath.Join(inst.HintsDir, host+"-1111-4111-8111-111111111111-1700000000000-2.hints")
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	first := write("11111111")
	answer := readHints(inst, nil)
	write("22222222")
	if got := len(readHints(inst, answer).HostIds); got != 1 {
		t.Errorf("after a new hint: got %d hosts, want the one of the answer", got)
	}

	if err := os.Remove(first); err != nil {
		t.Fatal(err)
	}
	if got := len(readHints(inst, answer).HostIds); got != 0 {
		t.Errorf("after the delivery: got %d hosts, want none", got)
	}
}

func TestACutListOfHintsIsFilledUpAgain(t *testing.T) {
	inst := &cassandra.Instance{HintsDir: t.TempDir()}
	path := func(host int) string {
		return filepath.Join(inst.HintsDir, fmt.Sprintf("%08d-1111-4111-8111-111111111111-1700000000000-2.hints", host))
	}
	for host := range maxHintedHosts + 1 {
		if err := os.WriteFile(path(host), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	answer := readHints(inst, nil)
	for host := range maxHintedHosts {
		if err := os.Remove(path(host)); err != nil {
			t.Fatal(err)
		}
	}
	if got := len(readHints(inst, answer).HostIds); got != 1 {
		t.Errorf("got %d hosts, want the one that the answer had no room for", got)
	}
}
