//go:build linux

package ring

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
)

// Compile compiles a Java source file into a folder, for the runtimes of all releases. It sees none of Cassandra's classes: they differ
// from release to release, and a program reaches them by reflection.
func (t Tools) Compile(ctx context.Context, source, classes string) error {
	return t.compile(ctx, source, "-d", classes)
}

// CompileWithJars is like Compile for a program that imports Cassandra's classes, and so runs only with this release.
func (d *Distribution) CompileWithJars(ctx context.Context, source, classes string) error {
	return d.compile(ctx, source, "-d", classes, "-proc:none", "-cp", d.classpath())
}

func (t Tools) compile(ctx context.Context, source string, options ...string) error {
	args := append(options, "--release", "11", source)
	out, err := exec.CommandContext(ctx, filepath.Join(filepath.Dir(t.Java), "javac"), args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("compile %s: %w\n%s", source, err, tail(string(out), 10))
	}
	return nil
}

// Program runs a compiled class with this release's classes and Java, and returns what it printed.
func (d *Distribution) Program(ctx context.Context, classes, main string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, d.java,
		append([]string{"@" + filepath.Join(d.Dir, d.Release.arguments()), "-XX:TieredStopAtLevel=1", "-Xmx256m",
			"-Dlogback.configurationFile=file:" + filepath.Join(d.Dir, "logback-tools.xml"), "-cp", classes + ":" + d.classpath(), main},
			args...)...)
	out, err := cmd.Output()
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		return "", fmt.Errorf("%s with Cassandra %s: %w\n%s", main, d.Release.Version, err, tail(string(exit.Stderr), 10))
	}
	return string(out), err
}
