//go:build linux

package main

import (
	"fmt"
	"time"

	"github.com/prometheus/procfs"
)

// tick is the unit of processor time in /proc.
const tick = 10 * time.Millisecond

// A processTable holds the processes of the machine at one moment.
type processTable struct {
	children map[int][]int
	// used includes the children that a process has waited for.
	used map[int]time.Duration
}

func readProcesses() (processTable, error) {
	all, err := procfs.AllProcs()
	if err != nil {
		return processTable{}, fmt.Errorf("list the processes: %w", err)
	}

	table := processTable{children: map[int][]int{}, used: map[int]time.Duration{}}
	for _, process := range all {
		stat, err := process.Stat()
		if err != nil { // it has ended
			continue
		}

		table.children[stat.PPID] = append(table.children[stat.PPID], stat.PID)
		table.used[stat.PID] = time.Duration(int(stat.UTime+stat.STime)+stat.CUTime+stat.CSTime) * tick
	}
	return table, nil
}

// usedBelow returns the processor time of a process and its descendants.
func (t processTable) usedBelow(pid int) time.Duration {
	total := t.used[pid]
	for _, child := range t.children[pid] {
		total += t.usedBelow(child)
	}
	return total
}

// A meter adds up the processor time of a job. The kernel forgets the time of processes that end with their PID namespace,
// as the machines of a test do, so the total at the job's end is not enough.
type meter struct{ last, total time.Duration }

func (m *meter) observe(used time.Duration) {
	m.total += max(used-m.last, 0)
	m.last = used
}

// A gauge follows the number of cores that the whole machine keeps busy. Work at a low priority does not count.
type gauge struct {
	inUse float64
	// seconds is the machine's processor time at the last measurement.
	seconds  float64
	measured time.Time
}

// smoothing is the weight of the newest measurement.
const smoothing = 0.3

func (g *gauge) measure() error {
	machine, err := procfs.NewDefaultFS()
	if err != nil {
		return fmt.Errorf("open /proc: %w", err)
	}
	stat, err := machine.Stat()
	if err != nil {
		return fmt.Errorf("read the machine's load: %w", err)
	}

	now, seconds := time.Now(), stat.CPUTotal.User+stat.CPUTotal.System+stat.CPUTotal.Steal
	if !g.measured.IsZero() {
		g.inUse += smoothing * ((seconds-g.seconds)/now.Sub(g.measured).Seconds() - g.inUse)
	}
	g.seconds, g.measured = seconds, now
	return nil
}
