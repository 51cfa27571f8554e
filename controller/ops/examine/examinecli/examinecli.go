// Package examinecli is `csm examine`.
package examinecli

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/ops/examine"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

const (
	// defaultLimit replaces the default of --timeout, which is too short for thousands of nodes.
	defaultLimit = 15 * time.Minute
	// progressSteps is how many lines of progress a log gets. Fewer nodes than that get none.
	progressSteps = 10
)

// writers holds the formats of --out, by the ending of the file's name.
var writers = map[string]func(*document.Document, io.Writer) error{".pdf": (*document.Document).WritePDF,
	".html": (*document.Document).WriteHTML, ".csv": (*document.Document).WriteCSV}

type command struct {
	*term.Global
	cmd     *cobra.Command
	options examine.Options

	cqlshrc, passwordFile, out, failOn string
	insecure, failOnUnknown            bool
	show                               []string
}

// Command returns the `csm examine` command.
func Command(a *cli.App) *cobra.Command {
	c := &command{cmd: &cobra.Command{Use: "examine [HOST[:PORT]...]", Args: cobra.ArbitraryArgs,
		Short: "Show how safe a Cassandra cluster is; needs no controller and changes nothing",
		Long: "examine finds the cluster's nodes, and probes their CQL, internode and JMX ports. With a login, it also\n" +
			"reads the running settings and the roles. It needs no controller or agent, and changes nothing.\n" +
			"A node with TLS logs a few refused handshakes as errors.\n" +
			"Here, --ca-file names Cassandra's CAs, and --cert and --key a client certificate for CQL.",
		Example: "  csm examine 10.0.0.1\n  csm examine db1.example.net --user admin --ca-file ca.pem --out report.pdf\n" +
			"  csm examine --cqlshrc ~/.cassandra/cqlshrc --fail-on high -o json"}}

	f, o := c.cmd.Flags(), &c.options
	f.StringVarP(&o.Login.User, "user", "u", "", "Cassandra role to log in with; csm asks for its password")
	f.StringVar(&c.passwordFile, "password-file", "", "file with that password, or - for stdin")
	f.StringVar(&c.cqlshrc, "cqlshrc", "", "take the host, login and certificates from this file of cqlsh")
	f.BoolVar(&c.insecure, "insecure", false, "send the password also in plaintext, or to a node that cannot be verified")
	f.BoolVar(&o.Login.TryDefault, "try-default-password", false, "try once to log in as cassandra with the password cassandra")
	f.BoolVar(&o.NoPeers, "no-peers", false, "contact only the given hosts")
	f.Uint16Var(&o.InternodePort, "internode-port", 0, "internode port (default: as the cluster says, or 7000 and 7001)")
	f.Uint16Var(&o.JMXPort, "jmx-port", examine.JMXPort, "JMX port")
	f.Uint16Var(&o.ManagementPort, "management-port", 0, "also try the management API on this port; 8080 under cass-operator and K8ssandra")
	f.Var(duration.Flag(&o.Timeout, 3*time.Second), "probe-timeout", "time limit of each connection")
	f.StringVar(&c.out, "out", "", "also write a report with the CIS results: a .pdf, .html or .csv file")
	f.StringVar(&c.failOn, "fail-on", "", "exit with 10 at a problem of this severity or above: low, medium, high or critical")
	f.BoolVar(&c.failOnUnknown, "fail-on-unknown", false, "exit with 8 if too much is unknown for a verdict")
	f.StringSliceVar(&c.show, "show", nil, "also list the served certificates or the CIS controls: certificates, cis")

	c.cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c.Global = term.Of(cmd)
		if err := c.checkFlags(); err != nil {
			return err
		}
		if err := c.readInputs(args); err != nil {
			return err
		}

		if a.DryRun {
			return c.printPlan()
		}
		return c.run(cmd.Context())
	}
	return c.cmd
}

func usage(problem, remedy string) error {
	return fault.New(fault.Invalid, "usage", "%s", problem).Do("%s", remedy)
}

func (c *command) checkFlags() error {
	switch {
	case c.cmd.Flags().Changed("fail-on") && examine.Rank(c.failOn) < 0:
		return usage(fmt.Sprintf("--fail-on cannot be %.40q", c.failOn), "use low, medium, high or critical")
	case c.out != "" && writers[strings.ToLower(filepath.Ext(c.out))] == nil:
		return usage("the name after --out does not show a format", "end it in .pdf, .html or .csv; for JSON, use -o json")
	case slices.ContainsFunc(c.show, func(part string) bool { return part != showCertificates && part != showCIS }):
		return usage(fmt.Sprintf("--show cannot be %.40q", strings.Join(c.show, ",")), "use certificates, cis or both")
	case c.options.Timeout <= 0 || c.options.JMXPort == 0:
		return usage("--probe-timeout and --jmx-port must be above zero", "leave the flag out to use its default")
	}
	return nil
}

func (c *command) printPlan() error {
	var hosts []string
	for _, t := range c.options.Targets {
		hosts = append(hosts, t.String())
	}

	text := "Would contact " + strings.Join(hosts, ", ")
	if user := c.options.Login.User; user != "" {
		text += " as " + user
	}

	ports := "internode and JMX ports"
	if c.options.ManagementPort != 0 {
		ports = "internode, JMX and management ports"
	}
	if c.options.NoPeers {
		text += ", then the " + ports + " of the same hosts.\n"
	} else {
		text += ", then the CQL, " + ports + " of all nodes of that cluster.\n"
	}
	return c.Print(term.View{Object: map[string]any{"hosts": hosts, "peers": !c.options.NoPeers}, Text: text})
}

func (c *command) run(ctx context.Context) error {
	cluster, err := c.observe(ctx)
	if err != nil {
		return err
	}
	report := examine.Judge(ctx, cluster, c.Now())

	if format := c.Format(); format == "table" || format == "wide" {
		_, err = io.WriteString(c.Out, newScreen(c.Global, c.show).fit(report))
	} else {
		err = c.Print(term.View{Object: report, Name: func(any) string { return term.OneLine(cluster.Name) }})
	}
	return cmp.Or(err, c.writeReport(report), c.checkThreshold(report))
}

func (c *command) observe(ctx context.Context) (*examine.Cluster, error) {
	if !c.cmd.Flags().Changed("timeout") {
		c.Timeout = defaultLimit
	}
	ctx, cancel := c.Context(ctx)
	defer cancel()

	progress := c.Progress()
	defer progress.Done()
	c.options.Progress = func(done, total int) {
		if total >= progressSteps && (term.Terminal(c.Err) || done%(total/progressSteps) == 0 || done == total) {
			progress.Show("examined %d of %d nodes", done, total)
		}
	}
	c.options.Announce = func(hosts []string, ports []uint16) {
		numbers := strings.ReplaceAll(strings.Trim(fmt.Sprint(slices.Sorted(slices.Values(ports))), "[]"), " ", ", ")
		c.Say("contacting %s on TCP %s", strings.Join(hosts, ", "), numbers)
	}

	return examine.Observe(ctx, c.options)
}

func (c *command) writeReport(r *examine.Report) error {
	if c.out == "" {
		return nil
	}

	var file bytes.Buffer
	if err := writers[strings.ToLower(filepath.Ext(c.out))](r.Document(), &file); err != nil {
		return fmt.Errorf("render the report: %w", err)
	}
	if err := atomicfile.Replace(c.out, file.Bytes(), 0o600); err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "cannot write %s", c.out).Do("name another file with --out")
	}

	c.Say("wrote %s", c.out)
	return nil
}

// checkThreshold also fails an incomplete examination, so that an expired password cannot turn a pipeline green.
func (c *command) checkThreshold(r *examine.Report) error {
	hasThreshold := c.failOn != ""
	reachesThreshold := len(r.Problems) > 0 && examine.Rank(r.Problems[0].Severity) >= examine.Rank(c.failOn)

	switch {
	case hasThreshold && reachesThreshold:
		return fault.New(fault.Differs, "problems-found", "the cluster has problems of severity %s or above", c.failOn).
			Do("apply the fixes in the report")
	case c.failOnUnknown && !r.Conclusive():
		return fault.New(fault.Partial, "examination-incomplete", "too much is unknown for a verdict").
			Do("examine all nodes, and add what the report asks for under unknown")
	case hasThreshold && !r.Complete():
		return fault.New(fault.Partial, "examination-incomplete", "not all nodes were found and examined").
			Do("add a working login, or give the reachable hosts with --no-peers")
	}
	return nil
}
