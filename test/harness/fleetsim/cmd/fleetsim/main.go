//go:build linux

// Command fleetsim runs a simulated fleet of agents: fleetsim SPEC.json.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
	"github.com/cassandra-security-manager/csm/test/harness/loopback"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "fleetsim:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	if len(os.Args) != 2 {
		return errors.New("usage: fleetsim SPEC.json")
	}
	data, err := os.ReadFile(os.Args[1])
	if err != nil {
		return err
	}
	var s fleetsim.Spec
	if err := json.Unmarshal(data, &s); err != nil {
		return err
	}

	loopback.RefuseDNS() // each agent looks up the name of its made-up address
	sim := fleetsim.New(s)
	sim.Log = slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn})
	return sim.Run(ctx)
}
