//go:build linux

// Command containers opens a shell, or runs its arguments, with the podman and the base images of the tests. It is for a machine
// that reaches no registry. Run it as root in the repository's folder. All containers and volumes end with it.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"

	"github.com/cassandra-security-manager/csm/test/harness/containers"
)

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "containers:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, command []string) (err error) {
	signal.Notify(make(chan os.Signal, 1), os.Interrupt) // Ctrl-C is for the command, and must not skip the clean-up
	e, err := containers.New(ctx, "build/containers")
	if err != nil {
		return fmt.Errorf("set up podman: %w", err)
	}
	defer func() { err = errors.Join(err, e.Close()) }()

	if err := errors.Join(e.BuildOfficial(ctx, "."), e.BuildGo(ctx)); err != nil {
		return fmt.Errorf("build the base images: %w", err)
	}
	fmt.Fprintln(os.Stderr, "podman has the images $CASSANDRA_IMAGE and $GO_IMAGE. Published ports are reachable only from here.")

	if len(command) == 0 {
		command = []string{"bash", "--norc"}
	}
	command = append(e.Host.Enter(), command...)
	c := exec.CommandContext(ctx, command[0], command[1:]...)
	c.Env, c.Stdin, c.Stdout, c.Stderr = append(os.Environ(), e.Env...), os.Stdin, os.Stdout, os.Stderr
	if err := c.Run(); err != nil {
		return fmt.Errorf("run the command: %w", err)
	}
	return nil
}
