package systemcli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// The exit codes of monitoring plug-ins. No other command of csm departs from the table in shared/fault.
const (
	nagiosOK, nagiosWarning, nagiosCritical, nagiosUnknown = 0, 1, 2, 3
)

var nagiosNames = []string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}

// defaultChecks omits addresses and safety, whose findings are advice.
var defaultChecks = slices.DeleteFunc(slices.Clone(health.Checks), func(name string) bool {
	return name == health.CheckAddresses || name == health.CheckSafety
})

// Check returns the `csm check` command.
func Check(a *cli.App) *cobra.Command {
	l := doctor.DefaultLimits
	c := &cobra.Command{Use: "check [quorum|controllers|expiry|agents|cassandra|freeze|addresses|rules|safety ...]",
		Short: "Check the system for Nagios and compatible monitoring", Args: cobra.ArbitraryArgs, ValidArgs: health.Checks,
		Long: "Prints one line with performance data. Exit codes: 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN (wrong\n" +
			"arguments, or no permission). The default is all checks but addresses and safety; -c limits the check to\n" +
			"the nodes of one cluster. If no controller answers, the result is CRITICAL.",
		Example: "  csm check\n" +
			"  csm check -c prod-eu\n" +
			"  csm check quorum controllers\n" +
			"  csm check expiry --warning 504h --critical 168h"}
	c.Flags().VarP(duration.Flag(&l.Warning, l.Warning), "warning", "w",
		"expiry: WARNING when a node's certificate expires within this time")
	c.Flags().Var(duration.Flag(&l.Critical, l.Critical), "critical",
		"expiry: CRITICAL when a node's certificate expires within this time")
	c.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return unknown(term.Of(cmd), err) })
	c.RunE = func(cmd *cobra.Command, args []string) error {
		for _, x := range args {
			if !slices.Contains(health.Checks, x) {
				return unknown(term.Of(cmd), fault.New(fault.Invalid, "usage",
					"there is no check %.40q: use %s; name a cluster with -c", x, strings.Join(health.Checks, ", ")))
			}
		}
		s, err := a.Open(cmd)
		if err != nil {
			return unknown(term.Of(cmd), err)
		}
		s.Client.OmitsAge = true // a plug-in prints only its line

		if len(args) == 0 {
			args = defaultChecks
		}
		e, err := examine(s, l)
		if err != nil {
			return unknown(term.Of(cmd), err)
		}
		for _, err := range e.missing {
			if fault.Is(err, fault.NotFound) { // a mistyped name: nothing below it was checked
				return unknown(term.Of(cmd), err)
			}
		}
		if slices.Contains(args, health.CheckSafety) && e.diagnosis.Nodes > 0 {
			e.missing = append(e.missing, missingVerdicts(s)...)
		}

		code, line := nagios(e, l, args)
		fmt.Fprintln(s.Out, line)
		if code == nagiosOK {
			return nil
		}
		return term.Exit(code)
	}
	return c
}

// missingVerdicts says why the safety of clusters is unknown. The findings alone do not: a cluster that no agent observes has none.
func missingVerdicts(s *cli.Session) (missing []error) {
	cluster := s.NameIn("clusters", cli.Pick(s.Cluster, "-"))
	query := op.GetDiagnosisQuery{Cluster: resource.Last(cluster), Brief: true, Summary: true}
	d, _, err := cli.Get(s, op.GetDiagnosis(resource.Parent(cluster), query))
	if err != nil {
		return []error{fmt.Errorf("failed to read the verdicts on safety: %w", err)}
	}

	for _, c := range d.Clusters {
		if c.Safety != nil && c.Safety.Level == safety.Unknown {
			missing = append(missing, errors.New(c.Safety.Text))
		}
	}
	return missing
}

func unknown(g *term.Global, err error) error {
	fmt.Fprintf(g.Out, "CSM UNKNOWN - %s\n", oneLine(fault.From(err).Error()))
	return term.Exit(nagiosUnknown)
}

// nagios returns the exit code and the line for the named checks.
func nagios(e examination, l doctor.Limits, names []string) (int, string) {
	findings := slices.DeleteFunc(e.findings(), func(f doctor.Finding) bool { return !slices.Contains(names, f.Check) })
	if e.err != nil {
		if !fault.Is(e.err, fault.Unavailable) {
			return nagiosUnknown, "CSM UNKNOWN - " + oneLine(e.err.Error())
		}
		findings = e.noAnswer()
	}
	code, text := nagiosOK, "all is well"
	if away := e.diagnosis.Nodes - e.diagnosis.ConnectedNodes; away > 0 && slices.Contains(names, health.CheckAgents) {
		text = fmt.Sprintf("no problem is known, but %d of %d agents are not connected", away, e.diagnosis.Nodes)
	}

	if slices.ContainsFunc(e.diagnosis.Findings, isUnsafe) && slices.Equal(names, defaultChecks) {
		text = "CSM works, but a cluster needs attention: csm check safety"
	}
	if slices.Equal(names, []string{health.CheckSafety}) {
		text = "no cluster shows a serious problem of safety"
	}

	for _, x := range findings {
		switch {
		case x.Severity == doctor.Critical:
			code = nagiosCritical
		case x.Severity == doctor.Warning && code == nagiosOK:
			code = nagiosWarning
		}
	}
	if code == nagiosOK && slices.ContainsFunc(findings, isSafetyUnknown) {
		return nagiosUnknown, "CSM UNKNOWN - " + oneLine(findingText(findings[0]))
	}
	if err := e.outdated(); code == nagiosOK && err != nil {
		code, text = nagiosUnknown, err.Error()
	}
	if code == nagiosOK && len(e.missing) > 0 {
		code, text = nagiosUnknown, e.missing[0].Error()
	}
	if len(findings) > 0 && code != nagiosUnknown {
		text = findingText(findings[0])
		if len(findings) > 1 {
			text += fmt.Sprintf(" (and %d more: csm doctor)", len(findings)-1)
		}
	}
	line := "CSM " + nagiosNames[code] + " - " + oneLine(text)
	if p := perfdata(e, l, names); p != "" {
		line += " | " + p
	}
	return code, line
}

func isUnsafe(f doctor.Finding) bool {
	return f.Check == health.CheckSafety && f.Severity != doctor.Info
}

func isSafetyUnknown(f doctor.Finding) bool { return f.Type == doctor.SafetyUnknown.Type }

// oneLine removes line ends, control characters and the bar that starts performance data.
func oneLine(s string) string {
	return strings.ReplaceAll(term.OneLine(strings.TrimSpace(s)), "|", "/")
}

// perfdata formats the figures as the plug-in guidelines require: label=value[unit];[warn];[crit];[min];[max].
func perfdata(e examination, l doctor.Limits, names []string) string {
	if e.status == nil {
		return ""
	}
	var out []string
	add := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	has := func(n string) bool { return slices.Contains(names, n) }
	voters, healthy, lag, clock, disk := 0, 0, 0, 0.0, 1.0
	for _, c := range e.status.Controllers {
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

	seesControllers := len(e.status.Controllers) > 0 // a role in a tenant does not
	if has("quorum") && seesControllers {
		add("voters=%d;%d:;%d:;0;%d", healthy, voters, voters/2+1, voters)
	}
	if has("controllers") && seesControllers {
		add("lag=%d;;;0 clock_offset=%.3fs;;600;0 disk_free=%.0f%%;;5:;0;100", lag, clock/1000, disk*100)
	}
	if has("expiry") {
		if first := e.diagnosis.FirstExpiry; !first.IsZero() {
			add("first_expiry=%.0fs;%.0f:;%.0f:", first.Sub(e.now).Seconds(), l.Warning.Seconds(), l.Critical.Seconds())
		}
	}
	if has("agents") {
		connected := fmt.Sprint(e.diagnosis.ConnectedNodes)
		if e.outdated() != nil {
			connected = "U" // the guidelines' value for unknown
		}
		add("agents=%s;;;0;%d", connected, e.diagnosis.Nodes)
	}
	if has("freeze") {
		add("freezes=%d;;;0", len(e.status.Freezes))
	}
	return strings.Join(out, " ")
}
