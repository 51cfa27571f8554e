package guard

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// noticeFile tells the agent of a repair before a start. It is apart from stateFile, which only the agent writes.
const noticeFile = "repaired-before-start.json"

type notice struct {
	Time time.Time `json:"time"`
	Keys []string  `json:"keys"`
}

func (g *Guard) leaveNotice(now time.Time) error {
	data, err := json.Marshal(notice{now, g.weakerKeys()})
	if err != nil {
		return err
	}
	return atomicfile.Replace(filepath.Join(g.runner.Dir, noticeFile), data, 0o644) // root may write it for the agent's user
}

func (g *Guard) takeNotice() {
	path := filepath.Join(g.runner.Dir, noticeFile)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}

	var n notice
	if err := errors.Join(err, json.Unmarshal(data, &n), os.Remove(path)); err != nil {
		g.runner.Logger.Warn("failed to read the notice of a repair before Cassandra's start", "error", err)
		return
	}
	g.recordRepair(n.Time, n.Keys)
}

func (g *Guard) recordRepair(now time.Time, keys []string) {
	g.Repairs, g.RepairedKeys = append(g.Repairs[max(len(g.Repairs)-maxRepairs+1, 0):], now), keys
}
