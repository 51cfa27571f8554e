package hsm

import (
	"bufio"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/profile"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// helper is a running csm-pkcs11 process with one open token. It is killed and replaced whenever its state is in doubt.
type helper struct {
	info wire.Opened
	cmd  *exec.Cmd
	// lines are the connections to the process. The first opens the token; each of the others carries one call at a time.
	lines []*wire.Line
	// idle holds the idle lines, one for each concurrent call. Calls wait here, where they can still be cancelled.
	idle chan *wire.Line
	// gone is closed when the helper must no longer be used, and why holds the reason.
	gone chan struct{}
	once sync.Once
	why  error
	// held lists the public keys that this process has generated or signed with.
	held sync.Map
}

// helperProgram finds csm-pkcs11 next to this program, where packages install it, or else in PATH.
func helperProgram() (string, error) {
	const name = "csm-pkcs11"
	if self, err := os.Executable(); err == nil {
		beside := filepath.Join(filepath.Dir(self), name)
		if info, err := os.Stat(beside); err == nil && !info.IsDir() {
			return beside, nil
		}
	}
	path, err := exec.LookPath(name)
	if err != nil {
		return "", fault.New(fault.Unavailable, "no-hsm-helper", "the program csm-pkcs11 is missing").
			Do("install it beside csm-controller: `make build` and the packages have it")
	}
	return path, nil
}

// startHelper starts a helper and opens the token in it.
func startHelper(cfg TokenConfig, pin []byte, p profile.Profile, log *slog.Logger) (*helper, error) {
	program, err := helperProgram()
	if err != nil {
		return nil, err
	}
	h := &helper{cmd: exec.Command(program), gone: make(chan struct{})}
	defer func() {
		for _, f := range h.cmd.ExtraFiles {
			f.Close()
		}
	}()
	for range 1 + cfg.Sessions {
		if err := h.addLine(); err != nil {
			h.closeLines()
			return nil, fault.Wrap(err, fault.Internal, "hsm-helper", "no pipe for csm-pkcs11")
		}
	}
	h.cmd.Env = helperEnv(os.Environ(), p.Environment, cfg.Environment)
	said, err := h.cmd.StderrPipe()
	if err == nil {
		err = h.cmd.Start()
	}
	if err != nil {
		h.closeLines()
		return nil, fault.Wrap(err, fault.Unavailable, "hsm-helper", "%s cannot be started", program).
			Do("check that it is installed and may be executed")
	}
	go func() {
		for lines := bufio.NewScanner(said); lines.Scan(); {
			log.Warn("the PKCS#11 module says", "text", clip.Bytes(lines.Text(), 500))
		}
		err := h.cmd.Wait()
		h.kill(fault.New(fault.Unavailable, "hsm-helper-ended", "csm-pkcs11 ended: %v",
			err).Do("its log may say more; it is started again"))
	}()
	r := p.Request(wire.OpenRequest{Module: cfg.Module, Label: cfg.Label, Serial: cfg.Serial, PIN: pin, Sessions: cfg.Sessions})
	if err := h.roundTrip(h.lines[0], "Open", r, &h.info, openTimeout); err != nil {
		h.kill(err)
		return nil, err
	}
	if h.info.Problem != nil {
		h.kill(h.info.Problem)
		return nil, h.info.Problem
	}
	h.idle = make(chan *wire.Line, h.info.Sessions)
	for _, l := range h.lines[1:][:h.info.Sessions] {
		h.idle <- l
	}
	return h, nil
}

// addLine creates the two pipes of a line. The helper inherits their other ends, in the order of wire.Requests and
// wire.Answers.
func (h *helper) addLine() error {
	theirIn, in, err := os.Pipe()
	if err != nil {
		return err
	}
	h.cmd.ExtraFiles = append(h.cmd.ExtraFiles, theirIn)
	out, theirOut, err := os.Pipe()
	if err != nil {
		in.Close()
		return err
	}
	h.cmd.ExtraFiles = append(h.cmd.ExtraFiles, theirOut)
	h.lines = append(h.lines, wire.NewLine(wire.Pipes{Reader: out, Writer: in}))
	return nil
}

func (h *helper) closeLines() {
	for _, l := range h.lines {
		_ = l.Close() // it may be closed already
	}
}

// openTimeout limits the time to load the library and log in, which includes connecting to a network HSM.
const openTimeout = 30 * time.Second

// helperEnv returns the helper's environment: own without the variables that may lead to the controller's secrets,
// followed by the overrides in order.
func helperEnv(own []string, over ...[]string) []string {
	out := slices.DeleteFunc(slices.Clone(own), func(e string) bool {
		return strings.HasPrefix(e, "CSM_") || strings.HasPrefix(e, "CREDENTIALS_DIRECTORY=") || strings.HasPrefix(e, "NOTIFY_SOCKET=")
	})
	for _, o := range over {
		out = append(out, o...)
	}
	return out
}

// kill kills the process, which is the only way to end a call that hangs in the library. Only the first reason is kept.
func (h *helper) kill(why error) {
	h.once.Do(func() {
		h.why = why
		close(h.gone)
		_ = h.cmd.Process.Kill() // it may have exited already
		h.closeLines()
	})
}

// roundTrip makes one call and waits for the answer until timeout. It cannot be cancelled earlier, because the token
// would keep working.
func (h *helper) roundTrip(l *wire.Line, method string, in, out any, timeout time.Duration) error {
	err := l.Call(method, in, out, timeout)
	if err == nil {
		return nil
	}
	select {
	case <-h.gone:
		return h.why
	default:
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return fault.New(fault.Unavailable, "hsm-timeout", "the token did not answer within %s", timeout)
	}
	return fault.Wrap(err, fault.Unavailable, "hsm-helper-ended", "csm-pkcs11 ended").Do("its log may say more; it is started again")
}
