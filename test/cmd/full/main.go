//go:build linux

// Command full is `make test-full`. It runs each long test and each drill in a process of its own, and records the result at
// once, so that a failure or an interruption loses nothing. It runs in the root of the repository.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

func main() {
	var c choice
	flag.StringVar(&c.only, "only", "", "run only the jobs whose name matches one of these regular expressions, separated by commas")
	flag.StringVar(&c.shard, "shard", "", "run one of several parts, such as 2/6")
	minutes := flag.Int("minutes", 0, "start no job after so many minutes")
	list := flag.Bool("list", false, "print the jobs in their order with their last results, and run none")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	if err := start(ctx, c, time.Duration(*minutes)*time.Minute, *list); err != nil {
		fmt.Fprintln(os.Stderr, "test-full:", err)
		os.Exit(1)
	}
}

func start(ctx context.Context, c choice, budget time.Duration, onlyList bool) error {
	commit, err := exec.CommandContext(ctx, "git", "describe", "--always", "--abbrev=8", "--dirty", "--exclude", "*").Output()
	if err != nil {
		return fmt.Errorf("name the commit: %w", err)
	}
	all, err := findJobs(".")
	if err != nil {
		return err
	}

	r := runner{
		dir:    "build/test-full",
		saved:  "test/cmd/full/record.json",
		commit: strings.TrimSpace(string(commit)),
		budget: budget,
		out:    os.Stdout,
	}
	if onlyList {
		return r.list(all, c)
	}
	return r.run(ctx, all, c)
}
