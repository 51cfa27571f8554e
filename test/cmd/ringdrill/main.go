//go:build linux

// Command ringdrill is `make drill-renewal` and `make drill-rotation`: three controllers in three regions, three agents, a real Cassandra ring under
// load, every node renewed and proved, and everything that must not happen, tried. It builds nothing; it starts the
// programs of a folder, works in a folder of its own, and ends exactly what it started.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"golang.org/x/term"
)

func main() {
	bin := flag.String("bin", "build/bin", "folder of csm-controller, csm-agent and csm")
	dir := flag.String("dir", "build/drill", "work folder; it is emptied first")
	cache := flag.String("cache", "build/cassandra", "folder where Cassandra's jars are kept")
	name := flag.String("story", "renewal", "what is told: renewal, rotation or emergency")
	delay := flag.Duration("delay", 0, "delay between the nodes, each way; the programs then run in network namespaces")
	only := flag.String("only", "", "run only the scenarios whose names contain this (for work on the drill itself)")
	attended := term.IsTerminal(int(os.Stdin.Fd())) && term.IsTerminal(int(os.Stdout.Fd())) && os.Getenv("CI") != "true"
	stay := flag.Bool("stay", attended, "stay up at the end until Ctrl-C (default: on a terminal, unless CI=true)")
	flag.Parse()
	told, known := stories[*name]
	if !known {
		fmt.Fprintf(os.Stderr, "there is no story %q: renewal, rotation or emergency\n", *name)
		os.Exit(2)
	}
	if *delay > 0 {
		isolate(*cache)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	s := newScreen(os.Stdout, term.IsTerminal(int(os.Stdout.Fd())))
	d := &demo{story: told, screen: s, only: *only, delay: *delay, bin: absolute(*bin), dir: absolute(*dir), cache: absolute(*cache)}
	held := d.run(ctx)
	if *stay && held && ctx.Err() == nil {
		d.play(ctx)
	}
	s.step("stopping what was started")
	d.close()
	s.done("everything that was started has ended")
	d.printVerdict()
	switch {
	case held:
	case ctx.Err() != nil:
		os.Exit(130)
	default:
		os.Exit(1)
	}
}

func absolute(path string) string {
	a, err := filepath.Abs(path)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	return a
}
