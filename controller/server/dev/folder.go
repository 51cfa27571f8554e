package dev

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/setup"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// marker is the first line of controller.yaml. It tells our folder from one that --dir names by mistake.
const marker = "# Written by `csm-controller dev`.\n"

const (
	firstPort = 9640
	// portBlocks is how many blocks of five ports, ten apart, are tried.
	portBlocks = 20
	// maxSocketPath is the shortest sun_path of the supported systems (macOS), without its NUL.
	maxSocketPath = 103
)

// folder holds everything of one trial controller.
type folder string

func (f folder) file(name string) string { return filepath.Join(string(f), name) }
func (f folder) configFile() string      { return f.file("controller.yaml") }
func (f folder) adminFile() string       { return f.file("admin.pem") }
func (f folder) recoveryFile() string    { return f.file("recovery.key") }

// chooseFolder returns the named folder, or csm/dev in the user's state folder (XDG Base Directory Specification).
func chooseFolder(named string, env func(string) string) (folder, error) {
	switch {
	case named != "":
	case env("XDG_STATE_HOME") != "":
		named = filepath.Join(env("XDG_STATE_HOME"), "csm", "dev")
	case env("HOME") != "":
		named = filepath.Join(env("HOME"), ".local", "state", "csm", "dev")
	default:
		return "", fault.New(fault.Invalid, "no-folder", "HOME is not set").Do("name a folder with --dir")
	}
	dir, err := filepath.Abs(named)
	if err != nil {
		return "", fault.Wrap(err, fault.Invalid, "no-folder", "cannot resolve %s", named).Do("give --dir an absolute path")
	}
	if len(filepath.Join(dir, "data", "admin.sock")) > maxSocketPath {
		return "", fault.New(fault.Invalid, "no-folder", "%s is too long a path for a Unix socket", dir).
			Do("name a shorter one with --dir")
	}
	return folder(dir), nil
}

// open returns the configuration of the controller in the folder, and creates the controller if there is none.
func (f folder) open(ctx context.Context, port int, log *slog.Logger) (cfg settings.Config, err error) {
	if err := f.claim(port); err != nil {
		return cfg, err
	}
	cfg = settings.DefaultConfig()
	if err := f.offerBackups(&cfg); err != nil {
		return cfg, f.unwritable(err)
	}
	// The environment is left out: its CSM_* variables may belong to a real controller on this host.
	if cfg, err = config.Load(cfg, config.Options{Path: f.configFile(), Environ: []string{}}); err != nil {
		return cfg, err
	}
	cfg.IsTrial = true

	if port != 0 && cfg.Listen.API != address(port) {
		return cfg, fault.New(fault.Conflict, "other-port", "the controller in %s listens on %s", f, cfg.Listen.API).
			Do("leave out --port, or start another controller with --dir")
	}
	if _, err := os.Stat(filepath.Join(cfg.DataDir, "node.json")); !errors.Is(err, fs.ErrNotExist) {
		return cfg, nil
	}
	if err := f.refuseIfRestorable(); err != nil {
		return cfg, err
	}
	// Init writes node.json last. Without it, these are the remains of an interrupted first start.
	if err := errors.Join(os.RemoveAll(f.file("data")), os.RemoveAll(f.adminFile()), os.RemoveAll(f.recoveryFile())); err != nil {
		return cfg, f.unwritable(err)
	}
	_, err = setup.Init(ctx, cfg, setup.InitOptions{Admin: adminName, AdminOut: f.adminFile(), RecoveryOut: f.recoveryFile(),
		Root: "lab"}, log)
	return cfg, err
}

// claim writes controller.yaml into a new or empty folder, and refuses a folder with other content.
func (f folder) claim(port int) error {
	if text, err := os.ReadFile(f.configFile()); err == nil && bytes.HasPrefix(text, []byte(marker)) {
		return nil
	}
	entries, err := os.ReadDir(string(f))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return f.unwritable(err)
	}
	if len(entries) > 0 {
		return fault.New(fault.Conflict, "folder-in-use", "%s is not empty, and `csm-controller dev` did not create it", f).
			Do("name a new folder with --dir")
	}
	if port, err = freePorts(port); err != nil {
		return err
	}
	text := marker + fmt.Sprintf("name: dev\nregion: local\nadvertise: 127.0.0.1\ndata_dir: %q\n"+
		"listen: {api: %q, agents: %q, cluster: %q, pki: %q}\nmetrics: %q\nlog: {level: error, format: text}\n",
		f.file("data"), address(port), address(port+1), address(port+2), address(port+3), address(port+4)) + gatewayConfig(port+5)
	text += fmt.Sprintf("backup: {destinations: [%q]}\n", f.backupsURL())
	if err := os.MkdirAll(string(f), 0o700); err != nil {
		return f.unwritable(err)
	}
	if err := atomicfile.Create(f.configFile(), []byte(text), 0o600); err != nil {
		return f.unwritable(err)
	}
	return nil
}

// refuseIfRestorable keeps a new trial from replacing the only recovery share that opens the backups of a lost one.
func (f folder) refuseIfRestorable() error {
	backups, _ := backup.Search(context.Background(), s3.Config{}, f.file("backups")) // offerBackups has just created it
	if _, err := os.Stat(f.recoveryFile()); errors.Is(err, fs.ErrNotExist) || len(backups) == 0 {
		return nil
	}

	restore := shell.Join("csm-controller", "backup", "restore", backups[len(backups)-1].Path,
		"--recovery-share", f.recoveryFile(), "--config", f.configFile())
	return fault.New(fault.Conflict, "folder-in-use", "%s has backups, but the controller's data is gone", f).
		Do("restore it with `%s`; or, for a new trial, delete that folder or name another with --dir", restore)
}

func (f folder) unwritable(err error) error {
	return fault.Wrap(err, fault.Invalid, "no-folder", "cannot use %s", f).Do("name another folder with --dir")
}

// pin is the fingerprint of the system CA, which is the last certificate in the administrator's file.
func (f folder) pin() (string, error) {
	text, err := os.ReadFile(f.adminFile())
	if start := bytes.LastIndex(text, []byte("-----BEGIN CERTIFICATE-----")); start >= 0 {
		text = text[start:]
	}
	roots, errPEM := certificate.DecodePEM(text)
	if err != nil || errPEM != nil {
		return "", fault.Wrap(errors.Join(err, errPEM), fault.Unauthenticated, "no-client-certificate", "cannot read %s", f.adminFile())
	}
	return identity.Pin(roots[0]), nil
}

func address(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// freePorts returns the first of five free ports: the named one, or for 0 the first block from 9640 on.
func freePorts(named int) (int, error) {
	if named < 0 || named > 65535-4 {
		return 0, fault.New(fault.Invalid, "usage", "--port %d is out of range", named).Do("use 1 to 65531")
	}
	first, last := firstPort, firstPort+10*(portBlocks-1)
	if named != 0 {
		first, last = named, named
	}
	var err error
	for port := first; port <= last; port += 10 {
		if err = tryPorts(port, 5); err == nil {
			return port, nil
		}
	}
	return 0, fault.Wrap(err, fault.Unavailable, "listen", "found no five free ports at %d", first).Do("choose others with --port")
}

func tryPorts(first, count int) error {
	for port := first; port < first+count; port++ {
		l, err := net.Listen("tcp", address(port))
		if err != nil {
			return err
		}
		l.Close()
	}
	return nil
}
