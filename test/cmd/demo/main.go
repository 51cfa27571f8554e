//go:build linux

// Command demo is `make run`: a stock Cassandra ring is examined, secured under load, and renewed after the leader has died.
//
// Its arguments, if any, are a command that builds the programs. Cassandra starts meanwhile.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/term"
)

const exitInterrupted = 130

func main() {
	isTerminal := term.IsTerminal(int(os.Stdout.Fd()))
	isAttended := isTerminal && term.IsTerminal(int(os.Stdin.Fd())) && os.Getenv("CI") != "true"

	d := &demo{page: &page{out: os.Stdout, hasBold: isTerminal && os.Getenv("NO_COLOR") == ""}}
	flag.StringVar(&d.bin, "bin", "build/bin", "folder of csm, csm-controller and csm-agent")
	flag.StringVar(&d.cache, "cache", "build/cassandra", "folder where Cassandra's jars are kept")
	flag.StringVar(&d.shortcut, "shortcut", "build/demo", "symbolic link to create for the work folder")
	flag.BoolVar(&d.stays, "stay", isAttended, "stay up at the end until Ctrl-C (default: on a terminal, unless CI=true)")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := d.run(ctx, flag.Args())
	isInterrupted := ctx.Err() != nil
	stop()

	switch {
	case err == nil:
	case isInterrupted:
		os.Exit(exitInterrupted)
	default:
		fmt.Fprintf(os.Stderr, "\nFAILED: %v\nThe logs are in %s.\n", err, d.shortcut)
		os.Exit(1)
	}
}
