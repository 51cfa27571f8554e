package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/agent/setup"
	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func TestAJoinTrustsOnlyTheStatusOfItsOwnFile(t *testing.T) {
	for reported, want := range map[string]bool{"new.yaml": true, "old.yaml": false} {
		dir := t.TempDir()
		h := &setup.Host{Identity: &state.Identity{}}
		h.Located.Config = filepath.Join(dir, "new.yaml")
		h.Config = config.Config{StateDir: dir, Cassandra: []config.Instance{{Config: h.Located.Config}}}

		status := nodestatus.Status{Config: filepath.Join(dir, reported)}
		status.Protections.Informed, status.Protections.Required = true, []string{"logins"}
		data, err := json.Marshal(status)
		err = errors.Join(err, os.WriteFile(h.Located.Config, nil, 0o600), os.WriteFile(status.Config, nil, 0o600),
			os.MkdirAll(h.StateFolder(), 0o700), os.WriteFile(filepath.Join(h.StateFolder(), nodestatus.StatusFile), data, 0o600))
		if err != nil {
			t.Fatal(err)
		}

		var out bytes.Buffer
		synctest.Test(t, func(t *testing.T) {
			if err := awaitPrepared(t.Context(), &term.Global{Err: &out}, h, time.Time{}); err != nil {
				t.Fatal(err)
			}
		})
		if got := strings.Contains(out.String(), "next: start Cassandra"); got != want {
			t.Errorf("with the status of %s: got %q, want leave to start: %t", reported, &out, want)
		}
	}
}
