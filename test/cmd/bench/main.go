//go:build linux

// Command bench measures the figures of this project and prints them as a table and as JSON. Each figure names the command
// and the load that made it; where there is a peer it is measured in the same run, turn by turn.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/netlab"
)

// figure is one line of the table.
type figure struct {
	Name      string   `json:"name"`
	Value     float64  `json:"value"`
	Unit      string   `json:"unit"`
	Goal      string   `json:"goal,omitempty"`
	Holds     *bool    `json:"holds,omitempty"`
	Peer      string   `json:"peer,omitempty"`
	PeerValue *float64 `json:"peer_value,omitempty"`
	Command   string   `json:"command"`
	Load      string   `json:"load"`
}

type bench struct {
	bin, work string
	// build names the programs on the page.
	build string
	short bool
	// command is what makes the figures.
	command string
	// agents of the simulated fleet; 0 is all of them.
	agents  int
	figures []figure
}

func (b *bench) add(f figure) {
	f.Command = b.command
	b.figures = append(b.figures, f)
	fmt.Fprintf(os.Stderr, "  %s: %.4g %s\n", f.Name, f.Value, f.Unit)
}

func yes(ok bool) *bool      { return &ok }
func num(v float64) *float64 { return &v }

func main() {
	netlab.Enter()
	b := &bench{}
	out := flag.String("out", "build/bench.json", "file for the figures")
	page := flag.String("page", "", "Markdown file whose tables get the figures, such as docs/bench.md; not with -short, -agents or -certificates")
	flag.StringVar(&b.build, "build", "unknown", "commit of the programs, for the rows of the page")
	flag.StringVar(&b.bin, "bin", "build/bin", "folder of the programs")
	flag.BoolVar(&b.short, "short", false, "a tenth of the time: to see that it works, not to quote")
	only := flag.String("only", "", "parts to measure, with commas between them: "+strings.Join(b.partNames(), ", ")+
		"; when empty, all but "+strings.Join(onRequest, ", "))
	flag.IntVar(&b.agents, "agents", 0,
		fmt.Sprintf("agents of the simulated fleet, in rings of %d (default %d), or of the ring whose root is replaced (%d)",
			ringNodes, fleetAgents, largeRingNodes))
	bare := flag.String("bare", "", "be the server of bare streams that another of these measures, on this host:port")
	flag.Parse()
	if *bare != "" {
		fmt.Fprintln(os.Stderr, "bench:", serveBare(*bare))
		os.Exit(1)
	}
	if b.command = "make bench"; flag.NFlag() > 0 && (*only != "" || b.short || b.agents > 0) {
		b.command = strings.Join(append([]string{"bench"}, os.Args[1:]...), " ")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := b.run(ctx, *only, *out, *page); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func (b *bench) run(ctx context.Context, only, out, page string) (err error) {
	if b.bin, err = filepath.Abs(b.bin); err != nil {
		return err
	}
	parts, err := b.selectParts(only)
	if err != nil {
		return err
	}
	var failed error
	for _, p := range parts {
		if ctx.Err() != nil {
			break
		}
		if err := b.measure(ctx, p, page); err != nil { // a run takes long, so the other parts go on
			fmt.Fprintf(os.Stderr, "  %s failed: %v\n", p.name, err)
			failed = errors.Join(failed, fmt.Errorf("%s: %w", p.name, err))
		}
	}
	b.print()
	j, err := json.MarshalIndent(b.figures, "", "  ")
	if err != nil {
		return err
	}
	return errors.Join(failed, ctx.Err(), os.WriteFile(out, append(j, '\n'), 0o644))
}

// measure runs one part, and writes its published figures into page unless that is empty. A part without figures keeps its rows.
// One that fails after its last published figure still writes them.
func (b *bench) measure(ctx context.Context, p part, page string) error {
	fmt.Fprintf(os.Stderr, "%s ...\n", p.name)
	before, began := len(b.figures), time.Now()
	err := b.inOwnFolder(ctx, p.run)
	fmt.Fprintf(os.Stderr, "  took %s\n", time.Since(began).Round(time.Second))

	if page == "" || !b.hasUsualLoad() || len(b.figures) == before {
		return err
	}
	return errors.Join(err, updatePage(page, b.build, published[p.name], b.figures[before:]))
}

// hasUsualLoad reports whether the run has the sizes and times that the page describes.
func (b *bench) hasUsualLoad() bool {
	return !b.short && b.agents == 0 && *ledgerSize == usualLedgerSize
}

// inOwnFolder runs one part in an empty folder and removes it afterwards. Parts use the same file names, and some write gigabytes.
func (b *bench) inOwnFolder(ctx context.Context, part func(context.Context) error) (err error) {
	if b.work, err = os.MkdirTemp("", "csm-bench-"); err != nil {
		return err
	}
	defer os.RemoveAll(b.work)
	return part(ctx)
}

func (b *bench) print() {
	fmt.Printf("%s, %d cores, %s, %s\n", runtime.GOARCH, runtime.NumCPU(), runtime.Version(), time.Now().UTC().Format(time.RFC3339))
	w := tabwriter.NewWriter(os.Stdout, 0, 4, 2, ' ', 0)
	fmt.Fprintln(w, "FIGURE\tVALUE\tUNIT\tGOAL\tHOLDS\tPEER\tLOAD")
	for _, f := range b.figures {
		holds, peer := "-", "-"
		if f.Holds != nil {
			holds = map[bool]string{true: "yes", false: "NO"}[*f.Holds]
		}
		if f.PeerValue != nil {
			peer = fmt.Sprintf("%.4g (%s)", *f.PeerValue, f.Peer)
		}
		goal := f.Goal
		if goal == "" {
			goal = "-"
		}
		fmt.Fprintln(w, strings.Join([]string{f.Name, fmt.Sprintf("%.4g", f.Value), f.Unit, goal, holds, peer, f.Load}, "\t"))
	}
	w.Flush()
}
