//go:build linux

package main

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/containers"
)

// images measures the size of the two main images, and how soon a controller's container is ready.
func (b *bench) images(ctx context.Context) (err error) {
	e, err := containers.New(ctx, filepath.Join("build", "containers"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, e.Close()) }()
	e.Env = append(e.Env, "IMAGE_PREFIX=localhost/", "VERSION=bench")
	if _, err := e.Run(ctx, "", "deploy/images/build.sh", runtime.GOARCH, b.bin, "csm-controller", "csm-agent"); err != nil {
		return err
	}
	for _, image := range []struct {
		name string
		goal float64
	}{{"csm-controller", 40}, {"csm-agent", 15}} {
		archive := filepath.Join(b.work, image.name+".tar")
		if _, err := e.Podman(ctx, "save", "--output", archive, "localhost/"+image.name); err != nil {
			return err
		}
		size, err := gzippedMB(archive)
		if err != nil {
			return err
		}
		b.add(figure{Name: "image " + image.name + ", compressed", Value: size, Unit: "MB", Goal: fmt.Sprintf("< %.0f MB", image.goal),
			Holds: yes(size < image.goal), Load: "linux/" + runtime.GOARCH + ", gzip"})
	}
	var took []time.Duration
	for range 6 {
		d, err := timeToReady(ctx, e)
		if err != nil {
			return err
		}
		took = append(took, d)
	}
	const load = "from `podman run` to 200 on /readyz; one controller"
	first, again := took[0].Seconds(), slices.Sorted(slices.Values(took[1:]))[2].Seconds()
	b.add(figure{Name: "controller's container ready", Value: again, Unit: "s", Goal: "< 2 s", Holds: yes(again < 2), Load: load + "; median of five"})
	b.add(figure{Name: "controller's container ready, with init", Value: first, Unit: "s", Load: load + "; creates the system and its CAs"})
	return nil
}

func gzippedMB(path string) (float64, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	var size byteCount
	w := gzip.NewWriter(&size)
	_, err = io.Copy(w, f)
	err = errors.Join(err, w.Close())
	return float64(size) / 1e6, err
}

type byteCount int

func (n *byteCount) Write(b []byte) (int, error) { *n += byteCount(len(b)); return len(b), nil }

// timeToReady starts a container on the same volume each time, and removes it afterwards.
func timeToReady(ctx context.Context, e *containers.Engine) (time.Duration, error) {
	client := http.Client{Transport: &http.Transport{DialContext: e.Host.DialContext, DisableKeepAlives: true}, Timeout: time.Second}
	began := time.Now()
	if _, err := e.Podman(ctx, "run", "--detach", "--name", "controller", "--read-only", "--network", "host", // the engine's own namespace
		"--volume", "data:/var/lib/csm", "--volume", "admin:/home/csm", "--env", "CSM_NAME=csm1", "--env", "CSM_REGION=eu",
		"--env", "CSM_ADVERTISE=127.0.0.1", "localhost/csm-controller", "init", "--start"); err != nil {
		return 0, err
	}
	for time.Since(began) < time.Minute {
		if r, err := client.Get("http://127.0.0.1:9644/readyz"); err == nil && r.Body.Close() == nil && r.StatusCode == http.StatusOK {
			took := time.Since(began)
			_, err := e.Podman(ctx, "rm", "--force", "controller")
			return took, err
		}
		if err := pause(ctx, 10*time.Millisecond); err != nil {
			return 0, err
		}
	}
	log, err := e.Podman(ctx, "logs", "--tail", "5", "controller")
	return 0, errors.Join(err, fmt.Errorf("the container is not ready after a minute: %s", log))
}
