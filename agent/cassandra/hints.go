package cassandra

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"github.com/google/uuid"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
)

// maxHintFiles bounds the listing. A file holds up to 128 MiB.
const maxHintFiles = 100_000

// hintFile matches the host ID of the receiver, the time of creation in milliseconds, and the version (HintsDescriptor.java).
var hintFile = regexp.MustCompile(`^([0-9a-f-]{36})-(\d+)-\d+\.hints$`)

// hintsDir follows process, whose options it needs.
func (r *reader) hintsDir(top *snakeyaml.Mapping) {
	dir := top.Text("hints_directory", "")
	if storage := lastValue(r.args, "-Dcassandra.storagedir"); dir == "" && storage != "" {
		dir = filepath.Join(storage, "hints")
	}
	if dir != "" {
		r.inst.HintsDir = from(r.inst.WorkDir, dir)
	}
}

// HintedHosts returns the hosts for which Cassandra keeps undelivered hints, newest first. It lists their files, because that needs
// no grant and works on 4.0, which lacks system_views.pending_hints.
func (i *Instance) HintedHosts() ([]uuid.UUID, error) {
	if i.HintsDir == "" {
		return nil, errors.New("cassandra.yaml has no hints_directory, and the command line no cassandra.storagedir")
	}

	dir, err := os.Open(i.HintsDir)
	if err != nil {
		return nil, fmt.Errorf("list the hints: %w", err)
	}
	defer dir.Close()

	names, err := dir.Readdirnames(maxHintFiles)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("list the hints: %w", err)
	}
	if len(names) == maxHintFiles {
		return nil, fmt.Errorf("list the hints: %s holds %d files or more", i.HintsDir, maxHintFiles)
	}
	return hintedHosts(names), nil
}

func hintedHosts(files []string) []uuid.UUID {
	newest := map[uuid.UUID]int64{}
	for _, name := range files {
		parts := hintFile.FindStringSubmatch(name)
		if parts == nil {
			continue
		}

		host, badHost := uuid.Parse(parts[1])
		created, badTime := strconv.ParseInt(parts[2], 10, 64)
		if badHost == nil && badTime == nil {
			newest[host] = max(newest[host], created)
		}
	}

	return slices.SortedFunc(maps.Keys(newest), func(a, b uuid.UUID) int {
		return cmp.Or(cmp.Compare(newest[b], newest[a]), slices.Compare(a[:], b[:]))
	})
}
