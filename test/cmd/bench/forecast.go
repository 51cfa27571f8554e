//go:build linux

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/forecast"
	"github.com/cassandra-security-manager/csm/test/harness/renewalsim"
)

var forecastSeed = flag.Uint64("seed", 1, "seed of the faults that are planted for the forecast")

// forecast measures the forecast of renewals in a simulated fleet, beside its trivial baseline.
func (b *bench) forecast(context.Context) error {
	nodes := 600
	if b.short {
		nodes /= 10
	}
	var renewals []renewalsim.Renewal
	var period time.Duration
	testing.Init() // package resttest needs a testing.TB
	testing.Benchmark(func(t *testing.B) {
		if renewals == nil {
			renewals, period = renewalsim.Run(printFatal{t}, *forecastSeed, nodes)
		}
	})
	if renewals == nil {
		return errors.New("the simulation failed")
	}
	own := rateWarnings(renewals, period, func(r renewalsim.Renewal) time.Time { return r.Warned })
	baseline := rateWarnings(renewals, period, func(r renewalsim.Renewal) time.Time { return r.BaselineWarned })
	load := fmt.Sprintf("SIMULATED: %d renewals, of which %d failed; %d had their fault a week ahead; seed %d",
		nodes, own.failed, own.foreseeable, *forecastSeed)
	add := func(name, unit, goal string, holds *bool, of func(warningRates) float64) {
		b.add(figure{Name: "simulated renewals: " + name, Value: of(own), Unit: unit, Goal: goal, Holds: holds, Load: load,
			Peer: "disconnected or last install failed", PeerValue: num(of(baseline))})
	}
	named := func(r warningRates) float64 { return percentOf(r.namedForeseeable, r.foreseeable) }
	falseAlarms := func(r warningRates) float64 { return percentOf(r.FalseAlarms, nodes-r.failed) }
	add("named 7 days ahead, of failures whose fault existed by then", "%", ">= 95", yes(named(own) >= 95), named)
	add("named 7 days ahead, of all failures", "%", "", nil, func(r warningRates) float64 { return percentOf(r.named, r.failed) })
	add("false alarms, of renewals that succeeded", "%", "< 1", yes(falseAlarms(own) < 1), falseAlarms)
	add("precision", "%", "", nil, func(r warningRates) float64 { return 100 * orZero(r.Precision) })
	add("recall", "%", "", nil, func(r warningRates) float64 { return 100 * orZero(r.Recall) })
	add("median warning time", "days", "", nil, func(r warningRates) float64 { return orZero(r.WarningDays) })
	add("false alarms a week", "alarms", "", nil, func(r warningRates) float64 { return r.FalseAlarmsPerWeek })
	return nil
}

// printFatal prints why the simulation stops, which testing.Benchmark would discard.
type printFatal struct{ testing.TB }

func (p printFatal) Fatal(args ...any) {
	fmt.Fprintln(os.Stderr, args...)
	p.FailNow()
}

type warningRates struct {
	forecast.ForecastScore
	failed, named, foreseeable, namedForeseeable int
}

func rateWarnings(renewals []renewalsim.Renewal, period time.Duration, warned func(renewalsim.Renewal) time.Time) (w warningRates) {
	var outcomes []forecast.Outcome
	for _, r := range renewals {
		outcomes = append(outcomes, forecast.Outcome{Due: r.Due, Warned: warned(r), Failed: r.Failed})
		if !r.Failed {
			continue
		}
		weekAhead := func(t time.Time) bool { return !t.IsZero() && r.Due.Sub(t) >= 7*24*time.Hour }
		w.failed++
		if weekAhead(warned(r)) {
			w.named++
		}
		if weekAhead(r.Onset) {
			w.foreseeable++
			if weekAhead(warned(r)) {
				w.namedForeseeable++
			}
		}
	}
	w.ForecastScore = forecast.Score(outcomes, period)
	return w
}

func orZero(v *float64) float64 {
	if v == nil {
		return 0
	}
	return *v
}
