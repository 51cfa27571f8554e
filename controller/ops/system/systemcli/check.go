package systemcli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// States of the monitoring plug-ins' interface: its exit codes are the only ones of csm that are not those of the table.
const (
	nagiosOK, nagiosWarning, nagiosCritical, nagiosUnknown = 0, 1, 2, 3
)

var nagiosNames = []string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}

var checkNames = []string{"quorum", "controllers", "expiry", "agents", "freeze"}

// Check is the command check.
func Check(a *cli.App) *cobra.Command {
	l := defaultLimits
	c := &cobra.Command{Use: "check [quorum|controllers|expiry|agents|freeze ...]", Short: "Check the system for Nagios and compatible monitoring", Args: cobra.ArbitraryArgs, ValidArgs: checkNames,
		Long: "Prints one line with performance data. Exit codes: 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN (wrong arguments, or no permission).\n" +
			"Without arguments it checks everything; -c limits the check to the nodes of one cluster. If no controller answers, the result is CRITICAL.",
		Example: "  csm check\n  csm check -c prod-eu\n  csm check quorum controllers\n  csm check expiry --warning 504h --critical 168h"}
	c.Flags().DurationVarP(&l.leafWarning, "warning", "w", l.leafWarning, "expiry: WARNING when a certificate expires within this time")
	c.Flags().DurationVar(&l.leafCritical, "critical", l.leafCritical, "expiry: CRITICAL when a certificate expires within this time")
	c.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return unknown(ui.Of(cmd), err) })
	c.RunE = func(cmd *cobra.Command, args []string) error {
		for _, x := range args {
			if !slices.Contains(checkNames, x) {
				return unknown(ui.Of(cmd), fmt.Errorf("there is no check %.40q: use %s", x, strings.Join(checkNames, ", ")))
			}
		}
		s, err := a.Open(cmd)
		if err != nil {
			return unknown(ui.Of(cmd), err)
		}
		if len(args) == 0 {
			args = checkNames
		}
		cluster := ""
		if s.Cluster != "" {
			if cluster, err = s.ClusterName(""); err != nil {
				return unknown(ui.Of(cmd), err)
			}
		}
		f := gather(s, cluster)
		for _, err := range f.missing {
			if fault.Is(err, fault.NotFound) { // a name that was mistyped: nothing below it was checked
				return unknown(ui.Of(cmd), err)
			}
		}
		code, line := nagios(f, l, args)
		fmt.Fprintln(s.Out, line)
		if code == nagiosOK {
			return nil
		}
		return ui.Exit(code)
	}
	return c
}

func unknown(g *ui.Global, err error) error {
	fmt.Fprintf(g.Out, "CSM UNKNOWN - %s\n", oneLine(fault.From(err).Error()))
	return ui.Exit(nagiosUnknown)
}

// nagios judges the facts. Pure.
func nagios(f facts, l limits, names []string) (int, string) {
	findings := judge(f, l, names...)
	if f.status == nil {
		if !fault.Is(f.err, fault.Unavailable) {
			return nagiosUnknown, "CSM UNKNOWN - " + oneLine(f.err.Error())
		}
		findings = judge(f, l, "quorum")
	}
	code, text := nagiosOK, "all is well"
	for _, x := range findings {
		switch {
		case x.Severity == critical:
			code = nagiosCritical
		case x.Severity == warning && code == nagiosOK:
			code = nagiosWarning
		}
	}
	if code == nagiosOK && len(f.missing) > 0 {
		code, text = nagiosUnknown, f.missing[0].Error()
	}
	if len(findings) > 0 && code != nagiosUnknown {
		text = subjectOf(findings[0]) + findings[0].Message
		if len(findings) > 1 {
			text += fmt.Sprintf(" (and %d more: csm doctor)", len(findings)-1)
		}
	}
	line := "CSM " + nagiosNames[code] + " - " + oneLine(text)
	if p := perfdata(f, l, names); p != "" {
		line += " | " + p
	}
	return code, line
}

// oneLine keeps what would end the text, begin performance data or steer a terminal out of it.
func oneLine(s string) string {
	return strings.ReplaceAll(ui.OneLine(strings.TrimSpace(s)), "|", "/")
}

// perfdata is 'label'=value[unit];[warn];[crit];[min];[max], as the plug-in guidelines have it.
func perfdata(f facts, l limits, names []string) string {
	if f.status == nil {
		return ""
	}
	var out []string
	add := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	has := func(n string) bool { return slices.Contains(names, n) }
	voters, healthy, lag, clock, disk := 0, 0, uint64(0), 0.0, 1.0
	for _, c := range f.status.Controllers {
		if c.Voter {
			voters++
		}
		if !c.Reachable {
			continue
		}
		if c.Voter {
			healthy++
		}
		lag, clock = max(lag, c.Lag), max(clock, c.ClockOffsetMs, -c.ClockOffsetMs)
		if c.DiskFree > 0 {
			disk = min(disk, c.DiskFree)
		}
	}
	if has("quorum") {
		add("voters=%d;%d:;%d:;0;%d", healthy, voters, voters/2+1, voters)
	}
	if has("controllers") {
		add("lag=%d;;;0 clock_offset=%.3fs;;600;0 disk_free=%.0f%%;;5:;0;100", lag, clock/1000, disk*100)
	}
	if has("expiry") {
		if first, any := firstEnd(f); any {
			add("first_expiry=%.0fs;%.0f:;%.0f:", first.Sub(f.now).Seconds(), l.leafWarning.Seconds(), l.leafCritical.Seconds())
		}
	}
	if has("agents") {
		connected := 0
		for _, n := range f.nodes {
			if n.Agent.Connected {
				connected++
			}
		}
		add("agents=%d;;;0;%d", connected, len(f.nodes))
	}
	if has("freeze") {
		add("freezes=%d;;;0", len(f.status.Freezes))
	}
	return strings.Join(out, " ")
}

func firstEnd(f facts) (first time.Time, any bool) {
	for _, n := range f.nodes {
		if _, end := n.WorstStore(); !end.IsZero() && (!any || end.Before(first)) {
			first, any = end, true
		}
	}
	return first, any
}
