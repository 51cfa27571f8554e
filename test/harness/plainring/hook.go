//go:build linux

package plainring

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/jmx"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// hook asks this process for the restart, as a real hook asks systemd. The JVM thus stays a child of the test.
const hook = `#!/bin/sh
cd "$(dirname "$0")"
echo > request
read -r result < answer
echo "$result"
[ "$result" = ok ]
`

// Restart is one restart: from the call of the hook until Cassandra takes clients.
type Restart struct {
	Node         string
	Began, Ended time.Time
}

// Restarts returns the finished restarts, oldest first.
func (s *System) Restarts() []Restart {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.restarts)
}

// Gaps returns the time from the end of each restart to the beginning of the next.
func Gaps(restarts []Restart) (gaps []time.Duration) {
	for i := 1; i < len(restarts); i++ {
		gaps = append(gaps, restarts[i].Began.Sub(restarts[i-1].Ended))
	}
	return gaps
}

// FailNextStart makes Cassandra exit at the next start of a node.
func (s *System) FailNextStart(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failing = node
}

func (s *System) serveHook(ctx context.Context, a *controllers.Agent) error {
	dir := filepath.Join(a.Dir, "hooks")
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "restart-cassandra"), []byte(hook), 0o755)); err != nil {
		return err
	}
	var pipes []*os.File
	for _, name := range []string{"request", "answer"} {
		path := filepath.Join(dir, name)
		if err := syscall.Mkfifo(path, 0o600); err != nil {
			return err
		}
		f, err := os.OpenFile(path, os.O_RDWR, 0) // both ways, so that neither side waits for the other to open it
		if err != nil {
			return err
		}
		pipes = append(pipes, f)
	}
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	s.onClose(func() {
		cancel()
		pipes[0].Close()
		<-ended
		pipes[1].Close()
	})
	go func() {
		defer close(ended)
		for requests := bufio.NewScanner(pipes[0]); requests.Scan(); {
			if err := s.Restart(ctx, a.Node); err != nil {
				fmt.Fprintf(pipes[1], "%.200q\n", err)
			} else {
				fmt.Fprintln(pipes[1], "ok")
			}
		}
	}()
	return nil
}

// drain starts a JVM for nodetool only if JMX needs a login, or if the node needs longer than a call of package jmx may take.
func (s *System) drain(ctx context.Context, n *ring.Node) error {
	err := drainByJMX(ctx, n)
	if err == nil {
		return nil
	}
	s.Say(fmt.Sprintf("%s is drained by nodetool, because the call over JMX failed: %v", n.Name, err))

	words := []string{"drain"} // it waits for a drain that has begun
	if _, err := os.Stat(JMXLoginFile(n)); err == nil {
		words = append([]string{"-u", nodeconfig.JMXAgentUser, "-pwf", JMXLoginFile(n)}, words...)
	}
	_, err = n.RunNodetool(ctx, words...)
	return err
}

// JMXLoginFile is the password file that the stage jmx-login gives to a node.
func JMXLoginFile(n *ring.Node) string { return filepath.Join(n.Stores, nodeconfig.JMXLoginFile) }

func drainByJMX(ctx context.Context, n *ring.Node) error {
	conn, err := jmx.Dial(ctx, "127.0.0.1", uint16(n.JMX), nil)
	if err != nil {
		return err
	}
	defer conn.Close()

	return conn.Invoke(ctx, "org.apache.cassandra.db:type=StorageService", "drain")
}

// Restart drains a node, starts it again and waits until it takes clients.
func (s *System) Restart(ctx context.Context, n *ring.Node) error {
	r := Restart{Node: n.Name, Began: time.Now()}
	if n.Running() {
		if err := s.drain(ctx, n); err != nil {
			return err
		}
	}
	if s.Relay != nil && s.Relay.node == n {
		s.Relay.close()
	}
	n.Kill()
	if s.Relay != nil && s.Relay.node == n {
		go s.Relay.openWhenListening(ctx)
	}
	s.mu.Lock()
	usual := n.JVM
	if s.failing == n.Name {
		n.JVM, s.failing = []string{"-Dcassandra.config=file:///missing.yaml"}, ""
	}
	err := n.Start()
	n.JVM = usual
	s.mu.Unlock()
	if err = errors.Join(err, n.WaitReady(ctx)); err != nil {
		return err
	}
	r.Ended = time.Now()
	s.Say(fmt.Sprintf("%s was drained and restarted in %.0f s", n.Name, r.Ended.Sub(r.Began).Seconds()))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.restarts = append(s.restarts, r)
	return nil
}
