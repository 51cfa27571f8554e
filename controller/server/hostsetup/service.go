package hostsetup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/host/owner"
	"github.com/cassandra-security-manager/csm/shared/host/systemd"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Service is the package's unit, as root manages it.
type Service struct {
	cfg  settings.Config
	unit systemd.Unit
	// PrefersFile keeps Run from making the host key a credential of systemd.
	PrefersFile bool
}

// FindService returns nil unless root runs the command for the package's file, and another user owns the data folder.
func FindService(ctx context.Context, path string, cfg settings.Config) *Service {
	if path != settings.DefaultPath || owner.Check(cfg.DataDir) == nil {
		return nil
	}
	if unit := systemd.Show(ctx, settings.UnitName); unit.Loaded() && unit["User"] != "" {
		return &Service{cfg: cfg, unit: unit}
	}
	return nil
}

// Run runs init or join as the service's user, and decodes the JSON that it prints.
func (s *Service) Run(ctx context.Context, g *term.Global, stdin string, result any, args ...string) error {
	if err := s.giveCredentials(ctx, g); err != nil {
		return err
	}

	var out bytes.Buffer
	if err := s.run(ctx, "/", strings.NewReader(stdin), &out, &relay{g: g}, append([]string{"-o", "json"}, args...)); err != nil {
		return err
	}

	if err := json.Unmarshal(out.Bytes(), result); err != nil {
		return fmt.Errorf("read the result of %s: %w", args[0], err)
	}
	return nil
}

// Repeat runs the present command line as the service's user, with the unit's credentials.
func (s *Service) Repeat(ctx context.Context, g *term.Global) error {
	return s.run(ctx, "", g.In, g.Out, g.Err, os.Args[1:])
}

func (s *Service) run(ctx context.Context, dir string, in io.Reader, out, errOut io.Writer, args []string) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	credentials, err := s.openCredentials(ctx)
	defer os.RemoveAll(credentials)
	if err != nil {
		return err
	}

	c := exec.CommandContext(ctx, "/sbin/runuser", append([]string{"-u", s.unit["User"], "--", program}, args...)...)
	c.Dir, c.Stdin, c.Stdout, c.Stderr = dir, in, out, errOut
	c.Cancel, c.WaitDelay = func() error { return c.Process.Signal(syscall.SIGTERM) }, 10*time.Second
	c.Env = append(os.Environ(), "CREDENTIALS_DIRECTORY="+credentials)

	err = c.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() > 0 {
		return term.Exit(exit.ExitCode()) // it has printed why
	}
	if err != nil {
		return fmt.Errorf("run csm-controller as %s: %w", s.unit["User"], err)
	}
	return nil
}

// relay passes on the lines of the child's stderr, and prints its JSON error in the caller's format.
type relay struct {
	g    *term.Global
	line []byte
}

func (r *relay) Write(data []byte) (int, error) {
	for part := range bytes.Lines(data) {
		if r.line = append(r.line, part...); !bytes.HasSuffix(part, []byte("\n")) {
			break
		}

		var p term.Problem
		if !r.g.Machine() && json.Unmarshal(r.line, &p) == nil && p.Detail != "" {
			r.g.Fail(&fault.Error{Reason: p.Reason, Message: p.Detail, Remedy: p.Remedy})
		} else {
			fmt.Fprintf(r.g.Err, "%s", r.line)
		}
		r.line = nil
	}
	return len(data), nil
}

// MoveOut moves a file from the data folder to a new file of the caller. It does nothing if an earlier call has moved it.
func (s *Service) MoveOut(name, to string) error {
	f, err := os.OpenInRoot(s.cfg.DataDir, name) // the service's user could plant a link
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("open %s: %w", name, err)
	}
	defer f.Close()

	data, err := io.ReadAll(io.LimitReader(f, config.MaxFile))
	defer clear(data)
	if err == nil {
		err = atomicfile.Create(to, data, 0o600)
	}
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "cannot-write", "cannot move %s to %s", f.Name(), to).Do("repeat the command with another file")
	}
	return os.Remove(filepath.Join(s.cfg.DataDir, name))
}

// Start enables and starts the service.
func (s *Service) Start(ctx context.Context, g *term.Global) error {
	warnings := &config.Problems{Path: settings.DefaultPath}
	s.cfg.CheckSandbox(ctx, warnings)
	for _, w := range warnings.List() {
		g.Say("warning: %s\n  do:  %s", w, w.Remedy)
	}

	if _, err := systemd.Run(ctx, "enable", "--now", settings.UnitName); err != nil {
		return err
	}
	if !systemd.Show(ctx, settings.UnitName).Active() { // an unmet condition is no error to systemctl
		return fault.New(fault.Unavailable, "service-manager", "%s did not start", settings.UnitName).
			Do("see `systemctl status csm-controller`; docs/start/packages.md shows how to use another data_dir")
	}
	g.Say("%s runs and is enabled; its log: journalctl -u csm-controller", settings.UnitName)
	return nil
}
