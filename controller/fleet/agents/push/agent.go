package push

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/cassandra-security-manager/csm/protocol/tunnel"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// finishWait limits the agent's last step. exitWait limits how long its command may then take to exit.
	finishWait, exitWait = 4 * time.Minute, 15 * time.Second
	// maxStreams limits the streams that one host can open. An agent needs two or three.
	maxStreams = 16
)

// runAgent uploads the agent's program and runs it until the session is told to finish.
func (v *hostSession) runAgent(ctx context.Context) error {
	if v.folder.NoExec {
		return fault.New(fault.Refused, "upload-dir-noexec", "%s on %s is mounted noexec, so the agent cannot run there",
			v.settings.UploadDir, v.spec.Host.Address).Do("choose another folder with `csm node push setup --upload-dir DIR`")
	}
	local, err := v.Config.agentProgram(v.folder.Platform)
	if err != nil {
		return err
	}
	program, err := v.folder.Upload(local, programName, 0o755)
	if err != nil {
		return err
	}
	v.releaseSlot()
	if !v.awaitStart(ctx) {
		return fault.New(fault.Unavailable, "push-cancelled", "the target was removed before its agent started")
	}
	command, err := v.host.Start(v.folder.RemoveAfter(v.host.As(v.settings.RunAs, program, "once")...)...)
	if err != nil {
		return err
	}
	silent := v.Clock.AfterFunc(connectWait, v.host.Close)
	streams, err := tunnel.Connect(command.Stdout, command.Stdin)
	silent.Stop()
	if err != nil {
		return cmp.Or(command.Wait(exitWait), error(fault.Wrap(err, fault.Unavailable, "command-failed", "%s ended at once", program)))
	}
	request, err := v.newRequest(ctx)
	if err != nil {
		streams.Close()
		_ = command.Wait(exitWait) // the agent only reports that no request came, which would hide the cause
		return err
	}
	result, err := v.serveAgent(request, streams)
	streams.Close()
	exit := command.Wait(exitWait)
	switch {
	case err != nil:
		return cmp.Or(exit, err)
	case result.Reason != "":
		return fault.New(fault.Unavailable, result.Reason, "%s", result.Message).Do("%s", result.Remedy)
	}
	return exit
}

// newRequest returns the request for the agent, with a new token if the node has to join.
func (v *hostSession) newRequest(ctx context.Context) (request tunnel.Request, err error) {
	request = tunnel.Request{Controllers: v.Controllers(), Pin: v.Pin(ctx), Cluster: v.target.Cluster, Node: resource.Last(v.target.Node),
		Mode: v.settings.Mode, CassandraYAML: v.spec.CassandraYAML, AgentYAML: v.spec.AgentYAML}
	if v.target.MayJoin {
		request.Rejoin = v.target.Incarnation > 0
		request.Token, err = v.createToken(ctx)
	}
	return request, err
}

// serveAgent sends the request, passes the agent's connections to the agent port, and returns the agent's result.
func (v *hostSession) serveAgent(request tunnel.Request, streams *yamux.Session) (result tunnel.Result, err error) {
	control, err := streams.Open()
	if err == nil {
		err = json.NewEncoder(control).Encode(request)
	}
	if err != nil {
		return result, v.host.Lost(err)
	}
	go v.forwardStreams(streams)
	go func() {
		select {
		case <-v.finished:
			_ = control.SetReadDeadline(time.Now().Add(finishWait))
			control.Close() // closes only our direction
		case <-streams.CloseChan():
		}
	}()
	if err := json.NewDecoder(io.LimitReader(control, tunnel.MaxMessage)).Decode(&result); err != nil {
		return result, v.host.Lost(err)
	}
	return result, nil
}

func (v *hostSession) forwardStreams(streams *yamux.Session) {
	defer streams.Close()
	for {
		stream, err := streams.Accept()
		if err != nil || streams.NumStreams() > maxStreams {
			return
		}
		v.Port.deliver(stream, v.spec.Host.Address)
	}
}
