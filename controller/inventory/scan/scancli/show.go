package scancli

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get NAME", Short: "Show a scan and its last run", Example: "  csm inventory scan get office",
		Long: "Shows what the last run skipped or did not reach. -o json has the last ten runs."}
	return withScan(a, c, func(s *cli.Session, name string) error { return cli.PrintGet(s, op.GetScan(name), scanView) })
}

func scanView(s *cli.Session, v api.Scan) term.View {
	var p term.Pairs
	p.Add("scan", "%s", v.Name)
	p.Add("targets", "%s", firstOf(v.Targets))
	p.Add("ports", "%s", strings.Join(v.Ports, ", "))
	p.Add("rate", "%d connections per second", v.Rate)
	if !v.NextRunTime.IsZero() {
		p.Add("next run", "%s", s.At(v.NextRunTime))
	}
	for _, r := range v.Runs[:min(1, len(v.Runs))] {
		p.Add("last run", "%s, job %s, started %s", r.State, resource.Last(r.Job), s.At(r.StartTime))
		if r.Outdated {
			p.Add("changed", "the run had other targets or ports; `csm inventory scan prune` deletes the results of removed ones")
			break
		}
		p.Add("hosts", "%d of %d; %d with an agent, %d skipped", r.HostsDone, v.Hosts, r.ManagedHosts, r.SkippedHosts)
		p.Add("found", "%d open ports, %d closed, %d without an answer", r.OpenPorts, r.ClosedPorts, r.SilentPorts)
		if r.MissedPorts+r.IncompletePorts > 0 {
			p.Add("gaps", "%d ports keep an earlier result, %d were not examined to the end; see `csm inventory scan endpoints`",
				r.MissedPorts, r.IncompletePorts)
		}
		for _, skip := range r.Skips {
			p.Add("skipped", "%s", skip)
		}
		if len(r.NotReached) > 0 {
			p.Add("not reached", "%s", firstOf(r.NotReached))
		}
	}
	return term.View{Pairs: p}
}

func firstOf(targets []string) string {
	const shown = 20
	if len(targets) > shown {
		return strings.Join(targets[:shown], ", ") + " and more; see -o json"
	}
	return strings.Join(targets, ", ")
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List scans", Args: cobra.NoArgs, Example: "  csm inventory scan list",
		Long: "Lists the tenant's scans, each with its last run."}
	columns := []term.Column{{Name: "SCAN"}, {Name: "TARGETS"}, {Name: "LAST RUN"}, {Name: "STATE"}, {Name: "OPEN PORTS", Right: true}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListScans(s.TenantName()), columns, func(v api.Scan) []string {
			last := []string{"never", "-", "-"}
			if len(v.Runs) > 0 {
				last = []string{s.Ago(v.Runs[0].StartTime), v.Runs[0].State, strconv.Itoa(v.Runs[0].OpenPorts)}
			}
			return append([]string{resource.Last(v.Name), cli.NamesCell(v.Targets)}, last...)
		})
	})
}

func endpoints(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "endpoints NAME", Short: "List the open ports that a scan found", Example: "  csm inventory scan endpoints office",
		Long: "A service with a question mark is known only by its port number. -o wide names the weak suites."}
	columns := []term.Column{{Name: "ADDRESS"}, {Name: "SERVICE"}, {Name: "ENCRYPTION"}, {Name: "PROTOCOLS"},
		{Name: "SUBJECT"}, {Name: "EXPIRES"}, {Name: "NOTES"}, {Name: "HOST", Wide: true}, {Name: "WEAK SUITES", Wide: true}}
	return withScan(a, c, func(s *cli.Session, name string) error {
		return cli.PrintList(s, op.ListScanEndpoints(name), columns, func(e api.ScanEndpoint) []string {
			service, subject, expires := cmp.Or(e.Service, "-"), "-", "-"
			if e.Service != "" && !e.ServiceConfirmed {
				service += "?"
			}
			if len(e.Certificates) > 0 {
				subject, expires = e.Certificates[0].Subject, s.Ago(e.Certificates[0].NotAfter)
			}
			return []string{e.Address, service, e.Encryption, cmp.Or(strings.Join(e.Protocols, ", "), "-"), subject, expires,
				notesOf(s, e), e.Host, strings.Join(e.WeakSuites, ",")}
		})
	})
}

func notesOf(s *cli.Session, e api.ScanEndpoint) string {
	var notes []string
	if !strings.Contains(e.Address, e.Host) {
		notes = append(notes, "as "+e.Host)
	}
	if e.Missed != "" {
		notes = append(notes, "last seen "+s.Ago(e.SeenTime)+": "+e.Missed)
	}
	for _, c := range e.OtherCertificates {
		notes = append(notes, "also serves "+c.Subject)
	}
	if len(e.WeakSuites) > 0 {
		notes = append(notes, "weak suites")
	}
	if e.ClientAuth != "" {
		notes = append(notes, "client certificate "+e.ClientAuth)
	}
	if e.Problem != "" {
		notes = append(notes, e.Problem)
	}
	return strings.Join(append(notes, e.ChainProblems...), "; ")
}
