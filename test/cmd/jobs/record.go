//go:build linux

package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/atomicfile"
)

// The results of a job. A test that skips has proved nothing, so only passed is good.
const (
	passed   = "passed"
	failed   = "failed"
	timedOut = "timed out"
	skipped  = "skipped"
)

// An entry is the last run of a job.
type entry struct {
	Commit  string `json:"commit"`
	Result  string `json:"result"`
	Seconds int    `json:"seconds"`
	// Processor is the processor time of all processes of the job, in seconds.
	Processor int       `json:"processor"`
	Time      time.Time `json:"time"`
}

// A record has an entry for each job that has ever ended, by name.
type record map[string]entry

func readRecord(path string) (record, error) {
	r := record{}
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return r, nil
}

// merge takes the entries of other that are newer.
func (r record) merge(other record) {
	for name, e := range other {
		if e.Time.After(r[name].Time) {
			r[name] = e
		}
	}
}

// write gives each job one line, so that a diff shows which jobs ran.
func (r record) write(path string) error {
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(r)) {
		data, err := json.Marshal(r[name])
		if err != nil {
			return fmt.Errorf("encode %s: %w", name, err)
		}
		lines = append(lines, fmt.Sprintf("  %q: %s", name, data))
	}

	return atomicfile.Replace(path, []byte("{\n"+strings.Join(lines, ",\n")+"\n}\n"), 0o644)
}

// A choice selects jobs, as the flags describe.
type choice struct{ only, shard string }

// choose takes all jobs sorted by name, so that a shard is the same on every machine.
func (c choice) choose(all []job) (chosen []job, _ error) {
	only, err := regexp.Compile(strings.ReplaceAll(c.only, ",", "|"))
	if err != nil {
		return nil, fmt.Errorf("ONLY=%s: %w", c.only, err)
	}

	var part, parts int
	shard := cmp.Or(c.shard, "1/1")
	_, _ = fmt.Sscanf(shard, "%d/%d", &part, &parts) // the comparison also refuses what follows the numbers
	if shard != fmt.Sprintf("%d/%d", part, parts) || part < 1 || part > parts {
		return nil, fmt.Errorf("SHARD=%s: write it like 2/6", c.shard)
	}

	for i, j := range all {
		if i%parts == part-1 && only.MatchString(j.name) {
			chosen = append(chosen, j)
		}
	}
	if len(chosen) == 0 {
		return nil, errors.New("no job matches; `make test-full LIST=1` prints their names")
	}
	return chosen, nil
}

// hasPassed reports whether a job has passed on exactly these sources. That is unknown for a tree with changes.
func (r record) hasPassed(j job, commit string) bool {
	return r[j.name].Result == passed && r[j.name].Commit == commit && !strings.HasSuffix(commit, "-dirty")
}
