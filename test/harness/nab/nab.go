// Package nab scores a detector on series of the Numenta Anomaly Benchmark (github.com/numenta/NAB) with its standard
// profile. The data is not part of this repository.
package nab

import (
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Row is one sample. Value is NaN if the cell is empty.
type Row struct {
	Time  string
	Value float64
}

// ReadRows calls each for every row of a CSV series before it reads the next one. The value is the second column, or
// the only one. A first row without a number is a header.
func ReadRows(from io.Reader, each func(Row) error) error {
	r := csv.NewReader(from)
	for n := 1; ; n++ {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		cells[0] = strings.TrimPrefix(cells[0], "\ufeff")
		if len(cells) == 1 {
			cells = []string{"", cells[0]}
		}
		row := Row{Time: cells[0], Value: math.NaN()}
		if text := strings.TrimSpace(cells[1]); text != "" {
			if row.Value, err = strconv.ParseFloat(text, 64); err != nil && n == 1 && !strings.Contains(text, ";") {
				continue
			} else if err != nil {
				return fmt.Errorf("row %d: %.40q is not a number; the columns are timestamp,value", n, text)
			}
		}
		if err := each(row); err != nil {
			return err
		}
	}
}

// Series is a series with its labelled anomalies.
type Series struct {
	Name    string
	Values  []float64
	Windows []Window
	// Step is the mean time between two samples.
	Step time.Duration
}

// Window holds the first and the last row of an anomaly.
type Window struct{ First, Last int }

// Load reads the series that dir/windows.json names from dir/data, sorted by name.
func Load(dir string) (all []Series, err error) {
	text, err := os.ReadFile(filepath.Join(dir, "windows.json"))
	if err != nil {
		return nil, err
	}
	var labels map[string][][2]string
	if err := json.Unmarshal(text, &labels); err != nil {
		return nil, fmt.Errorf("windows.json: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		s, err := load(filepath.Join(dir, "data", name), labels[name])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		s.Name = name
		all = append(all, s)
	}
	return all, nil
}

func load(path string, labels [][2]string) (s Series, err error) {
	f, err := os.Open(path)
	if err != nil {
		return s, err
	}
	defer f.Close()
	var times []time.Time
	err = ReadRows(f, func(r Row) error {
		at, err := time.Parse(time.DateTime, r.Time)
		times, s.Values = append(times, at), append(s.Values, r.Value)
		return err
	})
	if err != nil {
		return s, err
	}
	if len(times) == 0 {
		return s, errors.New("the series is empty")
	}
	s.Step = times[len(times)-1].Sub(times[0]) / time.Duration(len(times))
	for _, label := range labels {
		var rows [2]int
		for i, text := range label {
			at, _ := time.Parse(time.DateTime, text)
			if rows[i] = slices.IndexFunc(times, at.Equal); rows[i] < 0 {
				return s, fmt.Errorf("no row has the time %q of a label", text)
			}
		}
		s.Windows = append(s.Windows, Window{rows[0], rows[1]})
	}
	return s, nil
}

// falseAlarmCost is the weight of a false alarm in the standard profile. Hits and misses weigh 1.
const falseAlarmCost = 0.11

// Result sums up the alarms of a detector over several series.
type Result struct {
	Windows, Found, FalseAlarms int
	// Watched is the scored time of all series. Lead is the sum of the times from an alarm to the middle of its window,
	// where NAB places the labelled anomaly.
	Watched, Lead time.Duration
	points        float64
}

// Add scores one series. alarms says for each row whether it raised an alarm.
func (r *Result) Add(s Series, alarms []bool) {
	probation := min(len(s.Values)*15/100, 750)
	found := map[int]bool{}
	for row, alarm := range alarms {
		if !alarm || row < probation {
			continue
		}
		i := len(s.Windows) - 1 // the last window that has begun
		for i >= 0 && s.Windows[i].First > row {
			i--
		}
		if i < 0 {
			r.FalseAlarms++
			r.points -= falseAlarmCost
			continue
		}
		w := s.Windows[i]
		switch {
		case row > w.Last:
			r.FalseAlarms++
			r.points += falseAlarmCost * weight(float64(row-w.Last)/float64(max(w.Last-w.First, 1)))
		case !found[i]:
			found[i] = true
			r.points += weight(float64(row-w.Last-1)/float64(w.Last-w.First+1)) / weight(-1)
			r.Lead += time.Duration((w.First+w.Last)/2-row) * s.Step
		}
	}
	r.points -= float64(len(s.Windows) - len(found))
	r.Windows, r.Found = r.Windows+len(s.Windows), r.Found+len(found)
	r.Watched += time.Duration(len(s.Values)-probation) * s.Step
}

// weight falls from nearly 1 at the start of a window (-1) through 0 at its end to -1 long after it.
func weight(position float64) float64 { return -math.Tanh(2.5 * position) }

// Score is 0 for a detector that never raises an alarm, and 100 for a perfect one.
func (r Result) Score() float64 { return 50 * (r.points/float64(max(r.Windows, 1)) + 1) }
