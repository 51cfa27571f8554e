package helper

import (
	"bytes"
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const remedy = "enable the socket"

// TestMain lets the test program be a helper that answers with its process ID.
func TestMain(m *testing.M) {
	if len(os.Args) != 2 || os.Args[1] != "helper" {
		os.Exit(m.Run())
	}
	_ = Serve(pipes{os.Stdin, os.Stdout}, func(request string) (int, error) {
		if request == "crash" {
			os.Exit(1)
		}
		return os.Getpid(), nil
	})
}

type pipes struct {
	io.Reader
	io.Writer
}

func echo(request string) (string, error) { return request, nil }

// connect returns a client whose connections are each given to serve.
func connect(t *testing.T, serve func(net.Conn)) *Client {
	t.Helper()
	c, err := Over(remedy, func() (io.ReadWriteCloser, error) {
		agent, helper := net.Pipe()
		go func() {
			defer helper.Close()
			serve(helper)
		}()
		return agent, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func serving(do func(string) (string, error)) func(net.Conn) {
	return func(conn net.Conn) { _ = Serve(conn, do) }
}

func checkEcho(t *testing.T, c *Client, request string) {
	t.Helper()
	var answer string
	if err := c.Call(t.Context(), request, &answer); err != nil || answer != request {
		t.Errorf("%q is answered with %q, %v", request, answer, err)
	}
}

func checkUnreachable(t *testing.T, err error) {
	t.Helper()
	if !fault.HasReason(err, "no-helper") || fault.From(err).Remedy != remedy {
		t.Errorf("got %v, want no-helper with its remedy", err)
	}
}

func TestConcurrentCallersGetTheirOwnAnswers(t *testing.T) {
	c := connect(t, serving(echo))
	var callers sync.WaitGroup
	for n := range 20 {
		callers.Go(func() { checkEcho(t, c, strings.Repeat("a", n)) })
	}
	callers.Wait()
}

func TestAFaultArrivesWithTheAnswer(t *testing.T) {
	c := connect(t, serving(func(string) (string, error) {
		return "output", fault.New(fault.Refused, "hook-failed", "the disk is 100%% full").Do("free 10%%")
	}))
	var answer string
	f := fault.From(c.Call(t.Context(), "", &answer))
	if answer != "output" || f.Reason != "hook-failed" || f.Message != "the disk is 100% full" || f.Remedy != "free 10%" {
		t.Errorf("%q, %#v", answer, f)
	}
}

func TestABadRequestIsNotRunAndTheNextOneIs(t *testing.T) {
	for reason, request := range map[string]any{"helper-refused": 7, "no-helper": strings.Repeat("a", maxFrame)} {
		c := connect(t, serving(func(request string) (string, error) {
			if request != "next" {
				t.Errorf("the helper ran %.20q", request)
			}
			return request, nil
		}))
		if err := c.Call(t.Context(), request, new(string)); !fault.HasReason(err, reason) {
			t.Errorf("got %v, want %s", err, reason)
		}
		checkEcho(t, c, "next")
	}
}

func TestServeEndsCleanlyOnlyBetweenMessages(t *testing.T) {
	for name, input := range map[string]string{"no input": "", "half a length": "\x00\x00", "only a length": "\x00\x00\x00\x02",
		"half a message": "\x00\x00\x00\x02{", "not JSON": "\x00\x00\x00\x02{{", "4 GB": "\xff\xff\xff\xff"} {
		var output bytes.Buffer
		if err := Serve(pipes{strings.NewReader(input), &output}, echo); (err == nil) != (input == "") || output.Len() > 0 {
			t.Errorf("%s: %v, and the answer %q", name, err, output.String())
		}
	}
}

func TestAnAnswerToAnotherRequestIsRefused(t *testing.T) {
	c := connect(t, func(conn net.Conn) {
		var m message
		_ = receive(conn, &m)
		_ = send(conn, message{ID: m.ID + 1, Body: m.Body})
	})
	var answer string
	if checkUnreachable(t, c.Call(t.Context(), "a", &answer)); answer != "" {
		t.Errorf("the caller got %q", answer)
	}
}

func TestACancelledCallDoesNotHoldUpTheNext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c := connect(t, serving(func(request string) (string, error) {
		if request == "hang" {
			cancel()
			<-t.Context().Done()
		}
		return request, nil
	}))
	if err := c.Call(ctx, "hang", new(string)); err == nil || fault.HasReason(err, "no-helper") {
		t.Errorf("got %v, want the cancellation", err)
	}
	checkEcho(t, c, "next")
}

func TestDialWorksOnceTheSocketExists(t *testing.T) {
	t.Chdir(t.TempDir()) // the path of a socket is limited to about 100 bytes
	c := Dial(remedy, "helper.sock")
	checkUnreachable(t, c.Check())

	l, err := net.Listen("unix", "helper.sock")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	ended := make(chan error)
	for range 2 {
		go func() {
			conn, err := l.Accept()
			if err == nil {
				defer conn.Close()
				err = Serve(conn, echo)
			}
			ended <- err
		}()
		checkEcho(t, c, "a")
		if err := <-ended; err != nil { // no helper stays between requests
			t.Error(err)
		}
	}
}

func processOf(t *testing.T, c *Client) (pid int) {
	t.Helper()
	if err := c.Call(t.Context(), "", &pid); err != nil {
		t.Fatal(err)
	}
	return pid
}

func TestStartKeepsOneChildAndReplacesADeadOne(t *testing.T) {
	_, err := Start(remedy, filepath.Join(t.TempDir(), "missing"))
	checkUnreachable(t, err)

	c, err := Start(remedy, os.Args[0], "helper")
	if err != nil {
		t.Fatal(err)
	}
	first := processOf(t, c)
	if processOf(t, c) != first {
		t.Error("the second request started another helper")
	}
	checkUnreachable(t, c.Call(t.Context(), "crash", new(int)))
	processOf(t, c)

	c.Close()
	checkUnreachable(t, c.Call(t.Context(), "", new(int)))
}

func TestSpawnStartsAChildForEachRequest(t *testing.T) {
	c := Spawn(remedy, os.Args[0], "helper")
	if first := processOf(t, c); processOf(t, c) == first {
		t.Error("one helper answered both requests")
	}
}
