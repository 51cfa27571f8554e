//go:build linux

package containers

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const (
	// Official is Cassandra with the entrypoint, the configuration and the start script of the official image.
	Official = "localhost/test/official:5.0"
	// Go stands in for the image golang. It works only in a build of this engine.
	Go = "localhost/test/golang:1"
)

// BuildOfficial builds the images Cassandra and Official. root is the repository's folder.
func (e *Engine) BuildOfficial(ctx context.Context, root string) error {
	if err := e.BuildCassandra(ctx, root); err != nil {
		return fmt.Errorf("build %s: %w", Cassandra, err)
	}

	e.Env = append(e.Env, "CASSANDRA_IMAGE="+Official)
	_, err := e.Podman(ctx, "build", "--layers=false", "--build-arg", "CASSANDRA_IMAGE="+Cassandra, "--tag", Official,
		root+"/test/harness/containers/testdata/official")
	return err
}

// BuildGo builds the image Go. Later builds mount this machine's Go and its caches, and compile with the same flags, so they
// download nothing and only link.
func (e *Engine) BuildGo(ctx context.Context) error {
	containerfile := fmt.Sprintf("FROM %s\nENV PATH=/host/GOROOT/bin:/usr/bin:/bin GOPROXY=off GOFLAGS=%q\n", Base, os.Getenv("GOFLAGS"))
	var mounts []string
	e.goMounts = map[string]string{}
	for _, variable := range []string{"GOROOT", "GOCACHE", "GOMODCACHE"} {
		folder, err := e.Run(ctx, "", "go", "env", variable)
		if err != nil {
			return fmt.Errorf("find %s: %w", variable, err)
		}
		containerfile += fmt.Sprintf("ENV %[1]s=/host/%[1]s\n", variable)
		mounts = append(mounts, "--volume="+folder+":/host/"+variable)
		e.goMounts["/host/"+variable] = folder
	}

	folder := filepath.Join(e.dir, "golang")
	if err := os.Mkdir(folder, 0o700); err != nil {
		return fmt.Errorf("create the context of %s: %w", Go, err)
	}
	if err := os.WriteFile(folder+"/Containerfile", []byte(containerfile), 0o600); err != nil {
		return fmt.Errorf("write the Containerfile of %s: %w", Go, err)
	}
	if _, err := e.Podman(ctx, "build", "--layers=false", "--tag", Go, folder); err != nil {
		return fmt.Errorf("build %s: %w", Go, err)
	}

	e.Env = append(e.Env, "GO_IMAGE="+Go, "PODMAN_BUILD_FLAGS="+strings.Join(mounts, " "))
	return nil
}
