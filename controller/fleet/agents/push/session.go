package push

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push/sshhost"
	"github.com/cassandra-security-manager/csm/controller/platform/egress"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	systemActor = "system"
	tokenTTL    = 10 * time.Minute
	// maxText is the bound of RecordPush's message and remedy, in bytes.
	maxText = 2048
)

// session is one push to one target. The leader's loop moves it from phase to phase, and its own goroutine does the work.
type session struct {
	*leader
	target  Target
	install bool
	// started and finished are closed when the agent may start, and when it should end.
	started, finished chan struct{}
	ended             atomic.Bool
	// repeated carries the target's entry of leader.repeats, which the leader reads back when the session has ended.
	repeated int

	mu sync.Mutex
	progress
	// agentStart is when this push started its agent. A stream that is older belongs to an earlier agent.
	agentStart time.Time
	// request is the newest request that this push serves.
	request uint64
}

func newSession(l *leader, t Target, install bool) *session {
	s := &session{leader: l, target: t, install: install, started: make(chan struct{}), finished: make(chan struct{}),
		progress: progress{uploading, l.Clock.Now()}, repeated: l.repeats[t.Name]}
	if install == t.InstallAgent {
		s.request = t.Requested
	}
	return s
}

// observe updates the phase from the target's state, and returns it.
func (s *session) observe(t Target, now time.Time) progress {
	s.mu.Lock()
	defer s.mu.Unlock()
	streaming := !t.ConnectedSince.Before(s.agentStart)
	if s.phase == connecting && streaming {
		s.progress = progress{connected, now}
	} else if s.phase == connected && !streaming {
		s.progress = progress{connecting, now}
	}
	if s.phase == connected && !t.InstallAgent && !t.MayJoin {
		s.request = t.Requested
	}
	return s.progress
}

func (s *session) awaitStart(ctx context.Context) bool {
	s.mu.Lock()
	if s.phase == uploading {
		s.progress = progress{uploaded, s.Clock.Now()}
	}
	s.mu.Unlock()
	select {
	case <-s.started:
		return true
	case <-s.finished:
	case <-ctx.Done():
	}
	return false
}

func (s *session) start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.agentStart = s.Clock.Now().Truncate(time.Millisecond)
	s.progress = progress{connecting, s.agentStart}
	close(s.started)
}

func (s *session) finish() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.phase != finishing {
		s.progress = progress{finishing, s.Clock.Now()}
		close(s.finished)
	}
}

// run does the push and records its result.
func (s *session) run(ctx context.Context) {
	defer s.ended.Store(true)
	failure := fault.From(panics.Catch(s.Logger, "push to "+s.target.Name, func() error { return s.push(ctx) }))
	if ctx.Err() != nil {
		return
	}
	s.mu.Lock()
	result := &clusterv1.RecordPush{Target: s.target.Name, Request: s.request, InstallAgent: s.install}
	s.mu.Unlock()
	if failure != nil {
		result.Reason, result.Message, result.Remedy = printable(failure.Reason, 64), printable(failure.Message, maxText),
			printable(failure.Remedy, maxText)
		s.Logger.Warn("push failed", "target", s.target.Name, "reason", result.Reason, "error", result.Message)
	}
	var pause time.Duration
	if result.Request > s.target.Served && s.repeated < maxRepeats && isInterruption(failure) {
		result.Request, pause = 0, repeatPause.Pause(s.repeated) // the request stays pending, so the leader pushes again
		s.repeated++
	} else {
		s.repeated = 0
	}
	if err := s.Propose(ctx, systemActor, s.target.Cluster, result); err != nil {
		s.Logger.Warn("failed to record a push; it will be repeated", "target", s.target.Name, "error", err)
		pause = unrecordedPause
	}
	if pause > 0 {
		select {
		case <-ctx.Done():
		case <-s.Clock.After(pause):
		}
	}
}

// printable makes text from a host safe for terminals and for the log.
func printable(text string, limit int) string {
	text = clip.Bytes(text, limit)
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}

// A hostSession is a session that has logged in to its host.
type hostSession struct {
	*session
	settings Settings
	spec     TargetSpec
	host     *sshhost.Client
	folder   *sshhost.Folder
	// releaseSlot lets the next upload begin.
	releaseSlot func()
}

func (s *session) push(ctx context.Context) (err error) {
	select {
	case s.uploadSlots <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	v := &hostSession{session: s, releaseSlot: sync.OnceFunc(func() { <-s.uploadSlots })}
	defer v.releaseSlot()
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	if err := v.login(ctx); err != nil {
		return err
	}
	// Two nodes can share a host, and so can two systems.
	id := sha256.Sum256([]byte(s.SystemID + s.target.Name))
	if v.folder, err = v.host.MakeFolder(path.Join(v.settings.UploadDir, fmt.Sprintf("%s%x-", folderPrefix, id[:4]))); err != nil {
		return err
	}
	rule := v.settings.SudoRule()
	if s.install {
		rule, err = v.settings.InstallSudoRule(), v.installAgent(ctx)
	} else {
		err = v.runAgent(ctx)
	}
	v.folder.Remove()
	if fault.HasReason(err, sshhost.SudoRefused) && fault.From(err).Remedy == "" {
		return fault.From(err).Do("add this line to sudoers on the host: %s", rule)
	}
	return err
}

func (v *hostSession) login(ctx context.Context) (err error) {
	if v.settings, err = ReadSettings(ctx, v.Store, v.target.Cluster); err != nil {
		return err
	}
	if v.spec, err = v.target.Spec(); err != nil {
		return err
	}
	allowed, err := egress.ParseAllowlist(v.Config.Allow)
	if err != nil {
		return err
	}
	signer, err := v.openSigner(ctx, v.target.Cluster, v.settings)
	if err != nil {
		return err
	}
	dialer := sshhost.Dialer{Signer: signer, Allows: allowed.Allows, Now: v.Clock.Now, Pacer: &v.pacer}
	v.host, err = dialer.Dial(ctx, v.settings.route(v.spec.Host))
	return err
}

// createToken returns a join token for the node, and creates the node if it is new.
func (v *hostSession) createToken(ctx context.Context) (string, error) {
	spec := joining.TokenSpec{Node: resource.Last(v.target.Node), TTL: tokenTTL, Rejoin: v.target.Incarnation > 0}
	if !v.target.nodeExists {
		spec.Names = v.spec.namesOfNewNode()
	} else if !spec.Rejoin {
		spec.Names = v.spec.Names // the token is refused if they differ from the node's
	}
	secret, _, err := v.Joining.CreateToken(approval.Exempt(ctx), v.target.Cluster, spec, systemActor) // decided with the target
	if fault.Is(err, fault.Unavailable) || fault.Is(err, fault.Unknown) {
		err = fault.Wrap(err, fault.Unavailable, controllerBusy, "cannot create a join token").Do("see `csm doctor`, then push again")
	}
	return secret, err
}
