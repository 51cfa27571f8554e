package pipelinecli

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// levels are those of findings, from the lowest.
var levels = []string{"low", "medium", "high", "critical"}

// maxAssessmentAge is far more than the five minutes between two assessments.
const maxAssessmentAge = time.Hour

// failure is one reason to fail the build.
type failure struct {
	Name    string `json:"name"`
	Subject string `json:"subject"`
	Problem string `json:"problem"`
}

func (j *job) check(s *cli.Session) error {
	if j.expiry+j.findings == "" {
		return nil
	}
	expiring, err := j.expiring(s)
	if err != nil {
		return err
	}
	findings, err := j.openFindings(s)
	if err != nil {
		return err
	}
	all := slices.Concat(expiring, findings)
	if len(all) == 0 {
		s.Say("the checks passed")
		return nil
	}
	view := term.View{Object: all, Table: &term.Table{Columns: []term.Column{{Name: "ID"}, {Name: "SUBJECT"}, {Name: "PROBLEM"}}}}
	for _, f := range all {
		view.Table.Add(fmt.Sprintf("%.16s", resource.Last(f.Name)), f.Subject, f.Problem)
		view.Items = append(view.Items, f)
	}
	if err := s.Print(view); err != nil {
		return err
	}
	return fault.New(fault.Differs, "checks-failed", "the checks failed: %d expiring certificates, %d findings", len(expiring), len(findings)).
		Do("see `csm inventory get ID` or `csm compliance finding get ID`; `csm compliance finding accept` grants an exception")
}

// expiring leaves out certificates that no agent or scan has seen. Most of those were replaced, or are a pipeline's own.
func (j *job) expiring(s *cli.Session) (all []failure, err error) {
	if j.expiry == "" {
		return nil, nil
	}
	if _, err := cli.ParseSpan(j.expiry); err != nil {
		return nil, usage("--fail-on-expiry is not a time span", "write it like 14d")
	}
	filter := "notAfter<" + strconv.Quote(j.expiry)
	if s.Target.Cluster != "" {
		filter += " cluster=" + strconv.Quote(s.Target.Cluster)
	}
	err = cli.Pages(s, op.ListInventory(s.TenantName()).With(op.Filter(filter)), 0, func(page []api.InventoryItem) error {
		for _, i := range page {
			if i.UseCount > 0 {
				all = append(all, failure{i.Name, i.Subject, "valid until " + i.NotAfter.UTC().Format(time.RFC3339)})
			}
		}
		return nil
	})
	return all, err
}

func (j *job) openFindings(s *cli.Session) (all []failure, err error) {
	if j.findings == "" {
		return nil, nil
	}
	// Without this, an empty list could mean that nothing was assessed.
	assessment, _, err := cli.Get(s, op.GetAssessment(s.TenantName()))
	if err != nil {
		return nil, err
	}
	if s.Now().Sub(assessment.Time) > maxAssessmentAge {
		return nil, fault.New(fault.Unavailable, "not-assessed", "the tenant was not assessed within the last hour").
			Do("run `csm compliance assess`, or wait five minutes")
	}
	findings, _, _, err := cli.List(s, op.ListFindings(s.TenantName()).With(op.Filter("state=open")), 0)
	for _, f := range findings {
		if !slices.Contains(levels[:slices.Index(levels, j.findings)], f.Level) {
			all = append(all, failure{f.Name, f.Label, f.Level + ": " + f.Rule + ": " + f.Problem})
		}
	}
	for _, r := range assessment.Rules {
		for _, level := range levels[slices.Index(levels, j.findings):] {
			if n := r.UnlistedByLevel[level]; n > 0 {
				all = append(all, failure{assessment.Name, fmt.Sprintf("%d more subjects", n), level + ": " + r.ID + ": " + r.Problem})
			}
		}
	}
	return all, err
}
