//go:build linux

// Package containers runs podman or Docker with a store and a network namespace of its own, and builds base images without a registry.
//
// It needs root. It touches neither the machine's images nor its network.
package containers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// Base is a small Debian with CA certificates and SoftHSM.
const Base = "localhost/test/debian:bookworm"

// crun does not work with hybrid cgroups, and a machine without CAP_SYS_RESOURCE cannot grant podman's default limits.
const settings = `[containers]
default_ulimits = ["nofile=10000:10000", "nproc=4096:4096"]
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "none"
lock_type = "file"
tmp_dir = "%[1]s/tmp"
[network]
network_backend = "netavark"
default_subnet = "172.30.0.0/16" # the lab has 10.0.0.0/8
default_subnet_pools = [{base = "172.31.0.0/16", size = 24}]
network_config_dir = "%[1]s/networks"
`

const storage = `[storage]
driver = "overlay"
graphroot = "%[1]s/store"
runroot = "%[1]s/run"
`

// wrapper runs podman in the engine's network namespace.
const wrapper = `#!/bin/sh
[ "$1" != build ] || { shift; set -- build $PODMAN_BUILD_FLAGS "$@"; }
exec %s %s "$@"
`

// Engine is one podman with its images, containers and networks.
type Engine struct {
	// Host is where published ports appear.
	Host *netlab.Host
	// Env makes `podman` mean this engine.
	Env []string
	lab *netlab.Lab
	dir string

	client  string
	dockerd *process.Process
	// goMounts holds this machine's folders by their path in the image Go.
	goMounts map[string]string
}

// New returns an engine that holds Base. cache keeps Debian's files between runs.
func New(ctx context.Context, cache string) (e *Engine, err error) {
	podman, err := exec.LookPath("podman")
	if err != nil || os.Geteuid() != 0 {
		return nil, errors.New("containers need root and podman: run `make setup` as root")
	}
	e = &Engine{}
	if e.lab, err = netlab.New("local"); err != nil {
		return nil, err
	}
	e.Host = e.lab.Hosts()[0]
	if e.dir, err = os.MkdirTemp("", "podman"); err != nil { // podman refuses a long path
		e.lab.Close()
		return nil, err
	}
	e.client = e.dir + "/podman"
	e.Env = []string{"PATH=" + e.dir + ":" + os.Getenv("PATH"), "ENGINE=podman", "BASE_IMAGE=" + Base,
		"CONTAINERS_CONF=" + e.dir + "/containers.conf", "CONTAINERS_STORAGE_CONF=" + e.dir + "/storage.conf"}
	err = errors.Join(
		os.WriteFile(e.dir+"/containers.conf", fmt.Appendf(nil, settings, e.dir), 0o600),
		os.WriteFile(e.dir+"/storage.conf", fmt.Appendf(nil, storage, e.dir), 0o600),
		os.WriteFile(e.dir+"/podman", fmt.Appendf(nil, wrapper, strings.Join(e.Host.Enter(), " "), podman), 0o700))
	if err == nil {
		err = e.importBase(ctx, cache)
	}
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return e, nil
}

func (e *Engine) importBase(ctx context.Context, cache string) error {
	archive := filepath.Join(cache, "bookworm.tar")
	if _, err := os.Stat(archive); err != nil {
		const bootstrap = `debootstrap --variant=minbase --include=ca-certificates,softhsm2 bookworm "$1" &&
			rm -r "$1"/var/cache/apt/* "$1"/var/lib/apt/lists/* && chmod a+rx "$1"/etc/softhsm &&
			mkdir -p "$(dirname "$2")" && tar -C "$1" -cf "$2.new" . && mv "$2.new" "$2"`
		if _, err := e.Run(ctx, "", "sh", "-c", bootstrap, "sh", e.dir+"/debian", archive); err != nil {
			return err
		}
	}
	_, err := e.Podman(ctx, "import", archive, Base)
	return err
}

// Run runs a program in a folder with Env, and returns all that it printed.
func (e *Engine) Run(ctx context.Context, dir, name string, args ...string) (string, error) {
	c := exec.CommandContext(ctx, name, args...)
	c.Dir, c.Env = dir, append(os.Environ(), e.Env...)
	out, err := c.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s %s: %w\n%s", filepath.Base(name), strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out)), err
}

// Podman runs one command of podman, or of docker after UseDocker.
func (e *Engine) Podman(ctx context.Context, args ...string) (string, error) {
	return e.Run(ctx, "", e.client, args...)
}

// Close removes the engine's containers and all its files.
func (e *Engine) Close() error {
	defer e.lab.Close()
	dockerErr := e.stopDocker()

	// A container that survives keeps the machine's one aardvark-dns in this namespace, and the next engine resolves no name.
	// `rm --all` alone fails on the dependencies that Compose sets within its pod.
	_, stopErr := e.Podman(context.Background(), "stop", "--all", "--time", "0")
	_, podErr := e.Podman(context.Background(), "pod", "rm", "--all", "--force")
	_, _ = e.Podman(context.Background(), "rm", "--all", "--force") // may leave a container whose network another one shares
	_, err := e.Podman(context.Background(), "rm", "--all", "--force")
	_ = exec.Command("umount", e.dir+"/store/overlay").Run() // podman may leave its own bind mount behind
	return errors.Join(dockerErr, stopErr, podErr, err, os.RemoveAll(e.dir))
}
