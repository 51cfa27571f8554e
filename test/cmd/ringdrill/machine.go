//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"time"
)

// Queries a second in each data centre of the drill.
const (
	trialRate = 50
	leastRate = 20
	mostRate  = 1000
)

// restingShare of the processors may be busy at rest. Starting JVMs and handshakes need the remainder.
const restingShare = 0.4

// cpuTime holds the machine's processor time since it booted, in ticks. Time that a hypervisor took counts as busy.
type cpuTime struct{ busy, idle float64 }

func readCPUTime() (cpuTime, error) {
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return cpuTime{}, fmt.Errorf("read the processors' load: %w", err)
	}

	var user, nice, system, idle, iowait, irq, softirq, steal float64
	if _, err := fmt.Sscan(string(stat), new(string), &user, &nice, &system, &idle, &iowait, &irq, &softirq, &steal); err != nil {
		return cpuTime{}, fmt.Errorf("parse /proc/stat: %w", err)
	}
	return cpuTime{busy: user + nice + system + irq + softirq + steal, idle: idle + iowait}, nil
}

// busySince returns the busy share of the processors, from 0 to 1.
func (t cpuTime) busySince(earlier cpuTime) float64 {
	busy := t.busy - earlier.busy
	return busy / max(1, busy+t.idle-earlier.idle)
}

// rateFor returns the rate for a machine that was this busy under trialRate.
func rateFor(busy float64) int {
	return int(min(mostRate, max(leastRate, trialRate*restingShare/busy)))
}

// chooseRate returns the rate of each load, or 0 for the default. A drill measures what a trial load costs this machine.
func (d *demo) chooseRate(ctx context.Context) (int, error) {
	if !d.isDrill {
		return 0, nil
	}

	if err := d.startLoads(ctx, trialRate); err != nil {
		return 0, err
	}
	pause(ctx, 10*time.Second) // warms the JVMs

	before, err := readCPUTime()
	if err != nil {
		return 0, err
	}
	pause(ctx, 5*time.Second)
	after, err := readCPUTime()
	if err != nil {
		return 0, err
	}

	busy := after.busySince(before)
	d.screen.note("the processors are %.0f%% busy with %d queries/s in each data centre, so the drill sends %d", 100*busy, trialRate, rateFor(busy))
	for _, l := range d.loads {
		l.Stop()
	}
	return rateFor(busy), nil
}
