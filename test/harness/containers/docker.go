//go:build linux

package containers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// dockerClient is the client of the distribution's package. Another one may come earlier on the path.
const dockerClient = "/usr/bin/docker"

// startDocker hides /run, where the daemon would find the machine's own containerd, and /etc/docker with the machine's settings.
// Without CAP_SYS_RESOURCE it cannot grant its default limits.
const startDocker = `mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /etc/docker &&
exec dockerd --host "unix://$0/sock" --data-root "$0/data" --storage-driver overlay2 --exec-opt native.cgroupdriver=cgroupfs \
  --default-ulimit nofile=10000:10000 --add-runtime "mounting=$0/runtime" --default-runtime mounting`

// mountingRuntime gives the image Go its mounts, because Docker's classic builder has no --volume. It runs in the container's bundle.
const mountingRuntime = `#!/bin/sh
case " $* " in *" create "*)
  if grep -q GOROOT=/host/GOROOT config.json; then sed -i 's|"mounts":\[|&%s|' config.json; fi
esac
exec runc "$@"
`

// UseDocker starts a Docker daemon with a socket and a store of its own, in the engine's network namespace, and copies images into it.
// From then on Podman talks to that daemon, and so do `docker` and `docker compose` under Run. Builds do not use BuildKit.
// compose is the path of Docker's Compose.
func (e *Engine) UseDocker(ctx context.Context, compose string, images ...string) error {
	dir := filepath.Join(e.dir, "dockerd")
	if err := e.writeDockerFiles(dir, compose); err != nil {
		return fmt.Errorf("write Docker's files: %w", err)
	}
	e.Env = append(e.Env, "DOCKER_HOST=unix://"+dir+"/sock", "DOCKER_CONFIG="+dir, "DOCKER_CONTEXT=", "DOCKER_BUILDKIT=0")

	var err error
	e.dockerd, err = process.Start(process.Spec{Name: "dockerd", Path: "unshare", Network: e.Host.Namespace, Log: dir + "/log",
		Args: []string{"--mount", "--propagation", "private", "sh", "-c", startDocker, dir}})
	if err != nil {
		return fmt.Errorf("start dockerd: %w", err)
	}

	e.client = dockerClient
	err = e.dockerd.Settle(ctx, 200*time.Millisecond, func() bool {
		_, err := e.Podman(ctx, "version")
		return err == nil
	})
	if err != nil {
		return fmt.Errorf("wait for dockerd (`make setup` installs it): %w", err)
	}

	const load = `podman save --multi-image-archive "$@" | docker load`
	if _, err := e.Run(ctx, "", "bash", append([]string{"-o", "pipefail", "-c", load, "bash"}, images...)...); err != nil {
		return fmt.Errorf("copy the images to Docker: %w", err)
	}
	return nil
}

func (e *Engine) writeDockerFiles(dir, compose string) error {
	if _, err := os.Stat(dockerClient); err != nil {
		return fmt.Errorf("run `make setup` as root: %w", err)
	}

	var mounts strings.Builder
	for target, source := range e.goMounts {
		fmt.Fprintf(&mounts, `{"destination":%q,"source":%q,"type":"bind","options":["rbind"]},`, target, source)
	}

	return errors.Join(
		os.MkdirAll(dir+"/cli-plugins", 0o700),
		os.Symlink(compose, dir+"/cli-plugins/docker-compose"),
		os.Symlink(dockerClient, e.dir+"/docker"),
		os.WriteFile(dir+"/runtime", fmt.Appendf(nil, mountingRuntime, mounts.String()), 0o700))
}

// stopDocker removes the containers first, because the daemon would give each its time to stop.
func (e *Engine) stopDocker() error {
	if e.dockerd == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	_, err := e.Run(ctx, "", "sh", "-c", "docker ps --all --quiet | xargs --no-run-if-empty docker rm --force")
	e.client = e.dir + "/podman"
	return errors.Join(err, e.dockerd.Stop(ctx))
}
