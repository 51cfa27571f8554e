//go:build linux

package main

import (
	"context"
	"flag"
	"fmt"
	"math"
	"os"

	"github.com/cassandra-security-manager/csm/controller/inventory/forecast/anomaly"
	"github.com/cassandra-security-manager/csm/test/harness/nab"
)

var nabFolder = flag.String("nab", os.Getenv("CSM_NAB"), "folder with windows.json and data/ of the Numenta Anomaly Benchmark")

// anomalies scores the detector on NAB series, beside a trivial detector. Every third series was held out from tuning.
func (b *bench) anomalies(context.Context) error {
	if *nabFolder == "" {
		fmt.Fprintln(os.Stderr, "  not measured: the NAB data is absent; name its folder with -nab or CSM_NAB")
		return nil
	}
	series, err := nab.Load(*nabFolder)
	if err != nil {
		return err
	}
	var own, baseline [3]nab.Result // all, tuning, held out
	for i, s := range series {
		part := 1
		if i%3 == 2 {
			part = 2
		}
		d, trivial := anomaly.New(0), threeSigma()
		var alarms, trivialAlarms []bool
		for _, v := range s.Values {
			alarms, trivialAlarms = append(alarms, d.Score(v) >= anomaly.Threshold), append(trivialAlarms, trivial(v))
		}
		for _, k := range []int{0, part} {
			own[k].Add(s, alarms)
			baseline[k].Add(s, trivialAlarms)
		}
	}
	load := fmt.Sprintf("%d NAB series with %d labelled windows, standard profile, threshold %v", len(series), own[0].Windows,
		anomaly.Threshold)
	add := func(name, unit string, k int, of func(nab.Result) float64) {
		b.add(figure{Name: name, Value: of(own[k]), Unit: unit, Peer: "three sigma", PeerValue: num(of(baseline[k])), Load: load})
	}
	add("NAB score", "points", 0, nab.Result.Score)
	f := &b.figures[len(b.figures)-1]
	f.Goal, f.Holds = "> 58", yes(f.Value > 58)
	add("NAB score, series used for tuning", "points", 1, nab.Result.Score)
	add("NAB score, every third series (held out)", "points", 2, nab.Result.Score)
	add("anomalies: precision", "%", 0, func(r nab.Result) float64 { return percentOf(r.Found, r.Found+r.FalseAlarms) })
	add("anomalies: recall", "%", 0, func(r nab.Result) float64 { return percentOf(r.Found, r.Windows) })
	add("anomalies: mean warning time before the window's middle", "h", 0,
		func(r nab.Result) float64 { return r.Lead.Hours() / float64(max(r.Found, 1)) })
	add("anomalies: false alarms a week in one series", "alarms", 0,
		func(r nab.Result) float64 { return float64(r.FalseAlarms) / (r.Watched.Hours() / (7 * 24)) })
	return nil
}

func percentOf(part, all int) float64 { return 100 * float64(part) / float64(max(all, 1)) }

// threeSigma raises an alarm at three standard deviations from the mean so far, and then pauses as the detector does.
func threeSigma() func(float64) bool {
	var n, mean, squares, quietUntil float64
	return func(v float64) bool {
		alarm := n > max(anomaly.WarmUp, quietUntil) && math.Abs(v-mean) > 3*math.Sqrt(squares/n)
		if n++; alarm {
			quietUntil = n + 72
		}
		diff := v - mean
		mean += diff / n
		squares += diff * (v - mean)
		return alarm
	}
}
