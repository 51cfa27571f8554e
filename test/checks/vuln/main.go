// Command vuln reports known vulnerabilities of CSM's dependencies: go run ./test/checks/vuln.
//
// It fails when CSM imports a vulnerable package of another module. Findings in Go's standard library only name the version
// of Go that fixes them, because the toolchain is the builder's choice.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

const (
	scanner = "golang.org/x/vuln/cmd/govulncheck@v1.11.0"
	// snapshot is a module that holds the Go vulnerability database. It needs no server but the module proxy, and a new
	// report cannot fail an unrelated change.
	snapshot = "golang.org/x/vulndb@v0.0.0-20261105234957-e22db6528018"
)

func main() {
	database := flag.String("db", "", "URL of a vulnerability database; default: a snapshot from the module proxy")
	flag.Parse()
	if err := run(*database); err != nil {
		fmt.Fprintln(os.Stderr, "vuln:", err)
		os.Exit(1)
	}
}

func run(database string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	if database == "" {
		out, err := runGo(ctx, "mod", "download", "-json", snapshot)
		if err != nil {
			return err
		}
		var module struct{ Dir string }
		if err := json.Unmarshal(out, &module); err != nil {
			return err
		}
		database = "file://" + module.Dir + "/data/osv"
	}
	out, err := runGo(ctx, "run", scanner, "-db", database, "-scan", "package", "-json", "./...")
	if err != nil {
		return err
	}
	return report(os.Stdout, bytes.NewReader(out))
}

func runGo(ctx context.Context, args ...string) ([]byte, error) {
	c := exec.CommandContext(ctx, "go", args...)
	c.Stderr = os.Stderr
	out, err := c.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w", strings.Join(args, " "), err)
	}
	return out, nil
}

// finding is the part of govulncheck's output that matters here. Package is empty when a module is only required.
type finding struct {
	OSV   string
	Fixed string `json:"fixed_version"`
	Trace []struct{ Module, Package string }
}

// report prints one line for each vulnerable package in govulncheck's output.
func report(w io.Writer, scan io.Reader) error {
	lines := map[string]bool{}
	var reachable bool
	for decoder := json.NewDecoder(scan); decoder.More(); {
		var message struct{ Finding *finding }
		if err := decoder.Decode(&message); err != nil {
			return fmt.Errorf("reading the output of govulncheck: %w", err)
		}
		f := message.Finding
		if f == nil || len(f.Trace) == 0 || f.Trace[0].Package == "" {
			continue
		}
		module := f.Trace[0].Module
		remedy := "go get " + module + "@" + f.Fixed
		switch {
		case f.Fixed == "":
			remedy = "no fix is released"
		case module == "stdlib":
			remedy = "build with Go " + strings.TrimPrefix(f.Fixed, "v") + " or newer"
		}
		reachable = reachable || module != "stdlib"
		lines[fmt.Sprintf("%s in %s: %s", f.OSV, f.Trace[0].Package, remedy)] = true
	}
	for _, line := range slices.Sorted(maps.Keys(lines)) {
		fmt.Fprintln(w, line)
	}
	if reachable {
		return errors.New("CSM imports a vulnerable package; update its module")
	}
	fmt.Fprintln(w, "CSM imports no vulnerable package of another module")
	return nil
}
