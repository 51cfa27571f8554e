package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/node"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/agent/setup"
	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/protocol/tunnel"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const (
	// onceLog is the log of pushes, in the instance's state folder. A push that finds it above maxOnceLog bytes starts a new one.
	onceLog, maxOnceLog = "push.log", 1 << 20
	// previousAgentWait is how long an agent whose connection was cut may need to notice that and finish its install.
	previousAgentWait = 45 * time.Second
	resultWait        = 10 * time.Second
)

// pushed is how an agent runs that a controller started over SSH. The zero value is an ordinary agent.
type pushed struct {
	dial connection.Dialer
	// finish ends when the controller has no more work.
	finish context.Context
}

func (p pushed) open(o node.Options) (*node.Node, error) {
	o.Dialer, o.Tunnelled = p.dial, p.dial != nil
	n, err := node.Open(o)
	if err == nil && p.finish != nil {
		context.AfterFunc(p.finish, n.Finish)
	}
	return n, err
}

func onceCommand() *cobra.Command {
	return &cobra.Command{Use: "once", Short: "Run the agent for one push (started by a controller over SSH)",
		Args: cobra.NoArgs, Hidden: true,
		Long: "once reaches its controller through standard input and output. It joins if necessary, works until the controller\n" +
			"lets it finish, and exits. If the connection is cut, it first completes or rolls back a running install.",
		RunE: serveOnce}
}

func serveOnce(cmd *cobra.Command, _ []string) error {
	// A cut connection must not kill the agent between two steps of an install.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP, syscall.SIGPIPE)
	session, err := tunnel.Serve(term.Of(cmd).In, term.Of(cmd).Out)
	if err != nil {
		return err
	}
	defer session.Close()
	var r tunnel.Request
	control, err := session.Accept()
	if err == nil {
		err = json.NewDecoder(io.LimitReader(control, tunnel.MaxMessage)).Decode(&r)
	}
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "no-request", "no controller sent a request").Do("use `csm node push run`")
	}
	ctx, cut := context.WithCancel(cmd.Context())
	defer cut()
	finish, finished := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, control)
		finished()
		<-session.CloseChan()
		cut()
	}()
	cmd.SetContext(ctx)
	var result tunnel.Result
	dial := func(context.Context, string) (net.Conn, error) { return session.Open() }
	if f := fault.From(runOnce(cmd, r, pushed{dial, finish})); f != nil {
		result = tunnel.Result{Reason: f.Reason, Message: f.Message, Remedy: f.Remedy}
	}

	// The controller closes the session when it has read the result, so this write can fail although it has arrived.
	// If it has not, the controller reports that.
	_ = json.NewEncoder(control).Encode(result)
	pause(ctx, resultWait)
	return nil
}

func runOnce(cmd *cobra.Command, r tunnel.Request, p pushed) error {
	h, err := prepareOnce(cmd, r)
	if err != nil {
		return err
	}
	if err := h.Account.Become(); err != nil {
		return err
	}
	if h.Identity == nil {
		join := func() error {
			_, err := joinInstance(cmd, h.Config, h.Instance(), p)
			return err
		}
		if r.Rejoin {
			err = h.Rejoin(join)
		} else {
			err = join()
		}
		if fault.Is(err, fault.Unavailable) || fault.Is(err, fault.Unknown) { // the controller repeats a push with this reason
			return fault.Wrap(err, fault.Unavailable, "controller-busy", "cannot join").Do("see `csm doctor`, then push again")
		}
		if err != nil {
			return err
		}
	}
	file, err := openOnceLog(filepath.Join(h.StateFolder(), onceLog))
	if err != nil {
		return err
	}
	defer file.Close()
	log, err := logger(h.Config, file)
	if err != nil {
		return err
	}
	limitMemory()
	began := time.Now()
	if err := run(cmd.Context(), h.Config, h.Path(), config.Ceiling(h.Path(), h.Config.AgentMode()), log, p, nil); err != nil {
		return err
	}
	status, _, err := nodestatus.ReadStatus(h.StateFolder())
	if err == nil && !status.Link.Connected && status.Link.Error != "" && status.Link.LastContact.Before(began) {
		return fault.New(fault.Unavailable, "agent-not-connected", "the agent could not connect: %s", status.Link.Error).
			Do("read %s on the node", file.Name())
	}
	return err
}

// prepareOnce writes agent.yaml as `csm-agent join` does, and keeps what an operator added to it.
func prepareOnce(cmd *cobra.Command, r tunnel.Request) (*setup.Host, error) {
	if err := os.Chdir("/"); err != nil { // the user of Cassandra may not enter the SSH user's home
		return nil, err
	}
	request := setup.Request{Node: r.Node, Mode: r.Mode, Method: "token"}
	request.Search.Named = r.CassandraYAML
	if err := completeRequest(cmd, &request); err != nil {
		return nil, err
	}
	request.Path = cmp.Or(r.AgentYAML, request.Path)
	notJoined := fault.New(fault.NotFound, "identity-lost", "the agent of %s has no identity, although the node has joined before",
		request.Path).Do("if the host was replaced or lost its files, repeat `csm node push add` with --rejoin")
	if r.Token != "" {
		request.Controllers, request.Pin, request.Cluster, request.Token, request.Rejoin = r.Controllers, r.Pin, r.Cluster, r.Token, r.Rejoin
	} else if _, err := os.Stat(request.Path); os.IsNotExist(err) {
		return nil, notJoined
	}
	h, err := setup.Prepare(request)
	if err != nil {
		return nil, err
	}
	// If the answer to a join was lost, the controller sends no new token. The stored token and key get the same identity again.
	if h.Identity == nil && r.Token == "" && !state.HasNextKey(h.StateFolder()) {
		return nil, notJoined
	}
	wait, cancel := context.WithTimeout(cmd.Context(), previousAgentWait)
	defer cancel()
	for state.InUse(h.StateFolder()) {
		if !pause(wait, configPoll) {
			return nil, fault.New(fault.Conflict, "state-in-use", "another agent is running with %s", h.Path()).
				Do("a node with an installed agent needs no push: `csm node push remove`")
		}
	}
	return h, h.Write()
}

func openOnceLog(path string) (*os.File, error) {
	if info, err := os.Stat(path); err == nil && info.Size() > maxOnceLog {
		if err := os.Rename(path, path+".1"); err != nil {
			return nil, err
		}
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
}
