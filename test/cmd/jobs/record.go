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

	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// The results of a job. A test that skips has proved nothing, so only passed is good.
const (
	passed   = "passed"
	failed   = "failed"
	timedOut = "timed out"
	skipped  = "skipped"
)

// dirty ends the name of a commit whose sources have changes.
const dirty = "-dirty"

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
	if err != nil {
		return nil, fmt.Errorf("read the record: %w", err)
	}

	if err := json.Unmarshal(data, &r); err != nil || r == nil {
		return nil, fmt.Errorf("%s is damaged; delete it, and all jobs run again", path)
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
	only, err := c.patterns(all)
	if err != nil {
		return nil, err
	}

	var part, parts int
	shard := cmp.Or(c.shard, "1/1")
	_, _ = fmt.Sscanf(shard, "%d/%d", &part, &parts) // the comparison also refuses what follows the numbers
	if shard != fmt.Sprintf("%d/%d", part, parts) || part < 1 || part > parts {
		return nil, fmt.Errorf("SHARD=%s: write it like 2/6", c.shard)
	}

	for i, j := range all {
		isNamed := slices.ContainsFunc(only, func(p *regexp.Regexp) bool { return p.MatchString(j.name) })
		if i%parts == part-1 && (isNamed || len(only) == 0) {
			chosen = append(chosen, j)
		}
	}
	if len(chosen) == 0 {
		return nil, fmt.Errorf("SHARD=%s has none of the jobs", shard)
	}
	return chosen, nil
}

// patterns returns the expressions of only. It refuses one that matches no job, so that a typing error skips no test.
func (c choice) patterns(all []job) (patterns []*regexp.Regexp, _ error) {
	for text := range strings.FieldsFuncSeq(c.only, func(r rune) bool { return r == ',' }) {
		pattern, err := regexp.Compile(text)
		if err != nil {
			return nil, fmt.Errorf("ONLY=%s: %w", c.only, err)
		}
		if !slices.ContainsFunc(all, func(j job) bool { return pattern.MatchString(j.name) }) {
			return nil, fmt.Errorf("%s matches no job of this target; LIST=1 without ONLY prints their names", text)
		}

		patterns = append(patterns, pattern)
	}
	return patterns, nil
}

// hasPassed reports whether a job has passed on exactly these sources. That is unknown for a tree with changes.
func (r record) hasPassed(j job, commit string) bool {
	return r[j.name].Result == passed && r[j.name].Commit == commit && !strings.HasSuffix(commit, dirty)
}
