package scancli

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan/probe"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type scan struct {
	Name           string
	Targets, Ports []string
	Hosts, Rate    int
	NextRunTime    time.Time
	Runs           []struct {
		Job, State                                     string
		HostsDone, OpenPorts, ClosedPorts, SilentPorts int
		ManagedHosts, SkippedHosts                     int
		Skips, NotReached                              []string
		StartTime                                      time.Time
	}
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get NAME", Short: "Show a scan and its last run", Example: "  csm scan get office",
		Long: "Shows what the last run skipped or did not reach. -o json has the last ten runs."}
	return withScan(a, c, func(s *cli.Session, name string) error {
		answer, err := s.Get(name, nil)
		if err != nil {
			return err
		}
		return show(s, answer.Body)
	})
}

func show(s *cli.Session, raw json.RawMessage) error {
	var v scan
	if err := cli.Decode(raw, &v); err != nil {
		return err
	}
	var p ui.Pairs
	p.Add("scan", "%s", v.Name)
	p.Add("targets", "%s", strings.Join(v.Targets, ", "))
	p.Add("ports", "%s", strings.Join(v.Ports, ", "))
	p.Add("rate", "%d connections per second", v.Rate)
	if !v.NextRunTime.IsZero() {
		p.Add("next run", "%s", s.At(v.NextRunTime))
	}
	for _, r := range v.Runs[:min(1, len(v.Runs))] {
		p.Add("last run", "%s, job %s, started %s", r.State, resource.Last(r.Job), s.At(r.StartTime))
		p.Add("hosts", "%d of %d; %d left to their agents, %d skipped", r.HostsDone, v.Hosts, r.ManagedHosts, r.SkippedHosts)
		p.Add("found", "%d open ports, %d closed, %d without an answer", r.OpenPorts, r.ClosedPorts, r.SilentPorts)
		for _, skip := range r.Skips {
			p.Add("skipped", "%s", skip)
		}
		if len(r.NotReached) > 0 {
			p.Add("not reached", "%s", strings.Join(r.NotReached, ", "))
		}
	}
	return s.Print(ui.View{Object: raw, Pairs: p})
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List scans", Args: cobra.NoArgs, Example: "  csm scan list",
		Long: "Lists the tenant's scans, each with its last run."}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		all, raws, doc, err := cli.List[scan](s, s.TenantName()+"/scans", nil, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "SCAN"}, {Name: "TARGETS"}, {Name: "LAST RUN"}, {Name: "STATE"},
			{Name: "OPEN PORTS", Right: true}}}
		for _, v := range all {
			last := []string{"never", "-", "-"}
			if len(v.Runs) > 0 {
				last = []string{s.Ago(v.Runs[0].StartTime), v.Runs[0].State, strconv.Itoa(v.Runs[0].OpenPorts)}
			}
			t.Add(append([]string{resource.Last(v.Name), cli.NamesCell(v.Targets)}, last...)...)
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}

type endpoint struct {
	Host, Address string
	probe.Result
	Certificates []struct {
		Subject  string
		NotAfter time.Time
	}
}

func endpoints(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "endpoints NAME", Short: "List the open ports that a scan found", Example: "  csm scan endpoints office",
		Long: "A service with a question mark is known only by its port number. -o wide names the weak suites."}
	return withScan(a, c, func(s *cli.Session, name string) error {
		all, raws, doc, err := cli.List[endpoint](s, name+"/endpoints", nil, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "ADDRESS"}, {Name: "SERVICE"}, {Name: "ENCRYPTION"}, {Name: "PROTOCOLS"},
			{Name: "SUBJECT"}, {Name: "EXPIRES"}, {Name: "NOTES"}, {Name: "HOST", Wide: true}, {Name: "WEAK SUITES", Wide: true}}}
		for _, e := range all {
			service, subject, expires := cmp.Or(string(e.Service), "-"), "-", "-"
			if e.Service != "" && !e.Confirmed {
				service += "?"
			}
			if len(e.Certificates) > 0 {
				subject, expires = e.Certificates[0].Subject, s.Ago(e.Certificates[0].NotAfter)
			}
			t.Add(e.Address, service, string(e.Encryption), cmp.Or(strings.Join(e.Protocols, ", "), "-"), subject, expires, e.notes(),
				e.Host, strings.Join(e.WeakSuites, ","))
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}

func (e endpoint) notes() string {
	var notes []string
	if len(e.WeakSuites) > 0 {
		notes = append(notes, "weak suites")
	}
	if e.ClientAuth != "" {
		notes = append(notes, "client certificate "+e.ClientAuth)
	}
	if e.Problem != "" {
		notes = append(notes, e.Problem)
	}
	return strings.Join(notes, "; ")
}
