//go:build linux

// Command faults is `make faults`: real controllers under a schedule of faults that a seed generates, while clients use them. Afterwards
// everything that was acknowledged must be there, and the answers must be those of one machine that does one thing at a time.
// docs/internals/reliability.md has the method.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

func main() {
	bin := flag.String("bin", "build/bin", "folder of csm-controller")
	seed := flag.Uint64("seed", 1, "the first seed")
	seeds := flag.Int("seeds", 1, "how many")
	atOnce := flag.Int("at-once", 1, "how many of them run at the same time, each with controllers of its own")
	least := flag.Duration("for", 0, "go on with further seeds until their schedules took this long together")
	keep := flag.String("keep", "build/faults", "folder for the logs of a run that failed")
	out := flag.String("out", "", "file for the sum as JSON")
	show := flag.Bool("show", false, "only print the schedules")
	flag.Parse()
	if *show {
		for n := range uint64(*seeds) {
			fmt.Println(Generate(*seed + n))
		}
		return
	}
	enter()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := runAll(ctx, *bin, *keep, *out, order{first: *seed, seeds: *seeds, atOnce: *atOnce, least: *least}); err != nil {
		fmt.Fprintln(os.Stderr, "faults:", err)
		os.Exit(1)
	}
}

// Sum of several runs.
type Sum struct {
	Seeds  int      `json:"seeds"`
	Failed []uint64 `json:"failed"`
	// Scheduled is the time of the schedules, in seconds.
	Scheduled float64 `json:"scheduled"`
	// Due are the requests that a healthy quorum could serve, Missed those of them that had no answer in time.
	Due    int `json:"due"`
	Missed int `json:"missed"`
}

// order is what the flags ask for.
type order struct {
	first         uint64
	seeds, atOnce int
	least         time.Duration
}

func runAll(ctx context.Context, bin, keep, out string, o order) error {
	r, err := newRunner(bin, keep)
	if err != nil {
		return err
	}
	defer r.close()
	var mu sync.Mutex
	var running sync.WaitGroup
	sum := Sum{Failed: []uint64{}}
	begun := 0
	next := func() (seed uint64, more bool) {
		mu.Lock()
		defer mu.Unlock()
		more = ctx.Err() == nil && (begun < o.seeds || time.Duration(begun)*length < o.least)
		seed = o.first + uint64(begun)
		begun++
		return seed, more
	}
	for range max(o.atOnce, 1) {
		running.Go(func() {
			for seed, more := next(); more; seed, more = next() {
				res, err := r.run(ctx, seed)
				if ctx.Err() != nil {
					return
				}
				mu.Lock()
				sum.Seeds++
				sum.Scheduled += length.Seconds()
				sum.Due += res.Due
				sum.Missed += res.Missed
				if err != nil {
					sum.Failed = append(sum.Failed, seed)
				}
				mu.Unlock()
			}
		})
	}
	running.Wait()
	fmt.Printf("%d of %d seeds held; %d of %d requests that a healthy quorum could serve were answered\n",
		sum.Seeds-len(sum.Failed), sum.Seeds, sum.Due-sum.Missed, sum.Due)
	if out != "" {
		j, err := json.Marshal(sum)
		if err != nil {
			return err
		}
		if err := os.WriteFile(out, append(j, '\n'), 0o644); err != nil {
			return err
		}
	}
	if len(sum.Failed) > 0 {
		return fmt.Errorf("these seeds failed: %v", sum.Failed)
	}
	return ctx.Err()
}
