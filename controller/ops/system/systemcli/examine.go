package systemcli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/staleness"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// examination holds what doctor and check learn about a system.
type examination struct {
	now     time.Time
	servers []serverProbe
	// status is nil if it could not be read. err is set if the diagnosis could not be read either.
	status    *api.Status
	err       error
	diagnosis doctor.Diagnosis
	// pin is the context's CA pin, and ownExpiry the expiry of the caller's client certificate.
	pin       string
	ownExpiry time.Time
	// missing holds the errors of checks that failed although a controller answers.
	missing []error
}

// serverProbe is the readiness of one server of the context. err is nil if it is ready.
type serverProbe struct {
	host string
	err  error
}

// examine asks a controller for its diagnosis, and gathers what only a client can see.
func examine(s *cli.Session, l doctor.Limits) (examination, error) {
	e := examination{now: s.Now(), pin: s.Target.CAPin}
	cluster := resource.Cluster(s.Target.Tenant, "-")
	if s.Cluster != "" {
		var err error
		if cluster, err = s.ClusterName(""); err != nil {
			return e, err
		}
	}

	e.servers = make([]serverProbe, len(s.Client.Servers))
	var probes panics.WaitGroup
	for i, u := range s.Client.Servers {
		probes.Go(func() { e.servers[i] = serverProbe{u.Host, s.Ready(u)} })
	}
	probes.Wait()

	status, _, statusErr := cli.Get(s, op.GetSystem())
	if statusErr != nil && !fault.Is(statusErr, fault.Refused) { // a tenant's user may still get a diagnosis
		e.err = statusErr
		return e, nil
	}
	var err error
	query := op.GetDiagnosisQuery{Cluster: resource.Last(cluster), Warning: l.Warning.String(), Critical: l.Critical.String()}
	e.diagnosis, _, err = cli.Get(s, op.As[doctor.Diagnosis](op.GetDiagnosis(resource.Parent(cluster), query)))
	switch {
	case statusErr == nil:
		e.status = &status
		if err != nil {
			e.diagnoseLocally(s, cluster, l, err)
		}
	case err != nil:
		e.err = err
		return e, nil
	}
	me, _, err := cli.Get(s, op.Whoami())
	if e.ownExpiry = me.CertificateNotAfter; err != nil {
		e.missing = append(e.missing, err)
	}
	return e, nil
}

// diagnoseLocally judges the status and the nodes, after the controller's diagnosis failed with cause.
func (e *examination) diagnoseLocally(s *cli.Session, cluster string, l doctor.Limits, cause error) {
	nodes, _, _, err := cli.List(s, op.ListNodes(cluster), 0)
	e.diagnosis = doctor.Diagnose(doctor.Facts{Now: e.now, Status: *e.status, Nodes: nodes}, l)
	e.missing = append(e.missing, cmp.Or(err, cause))
}

// outdated returns an error if the controller cannot know of new problems.
func (e examination) outdated() error {
	switch {
	case e.status == nil:
		return nil
	case !e.status.Quorum:
		return fmt.Errorf("%s reaches no quorum, so it may not know of a problem", e.status.Controller)
	case e.status.AgeMs < 0 || staleness.IsOld(time.Duration(e.status.AgeMs)*time.Millisecond):
		return fmt.Errorf("%s is behind, so it may not know of a problem", e.status.Controller)
	}
	return nil
}

// findings returns the controller's findings together with the client's, worst first.
func (e examination) findings() []doctor.Finding {
	all := slices.Concat(e.noAnswer(), e.serverFindings(), e.diagnosis.Findings, e.credentialFindings())
	doctor.Sort(all)
	return append([]doctor.Finding{}, all...)
}

func (e examination) noAnswer() []doctor.Finding {
	if e.err == nil {
		return nil
	}
	f := doctor.Finding{Severity: doctor.Critical, Code: "not-asked", Check: health.CheckQuorum,
		Message: e.err.Error(), Next: fault.From(e.err).Remedy}
	if fault.Is(e.err, fault.Unavailable) {
		f.Code, f.Runbook = "no-controller", doctor.Runbook("all-controllers-lost")
		f.Message = "no controller answers. Nodes keep their certificates. " +
			"Do NOT restart Cassandra on a node whose certificate is about to expire: " + f.Message
		f.Next = "csm-agent doctor   # on a node: needs no controller"
	}
	return []doctor.Finding{f}
}

// readinessRunbooks maps the checks of /readyz to runbooks.
var readinessRunbooks = map[string]string{"address": "controller-moved", "disk": "disk-full", "clock": "clock-wrong"}

func allReachable(s api.Status) bool {
	return len(s.Controllers) > 0 &&
		!slices.ContainsFunc(s.Controllers, func(c api.Controller) bool { return !c.Reachable })
}

func (e examination) serverFindings() (out []doctor.Finding) {
	for _, s := range e.servers {
		if s.err == nil {
			continue
		}
		cause := fault.From(s.err)
		f := doctor.Finding{Severity: doctor.Warning, Code: "unreachable", Check: health.CheckControllers, Subject: s.host,
			Message: cause.Message, Next: "systemctl status csm-controller   # there",
			Runbook: doctor.Runbook("controller-lost")}
		switch {
		case cause.Reason == "not-ready":
			check, _ := older.CutCode(cause.Message)
			f.Code, f.Next = "not-ready", cause.Remedy
			f.Runbook = cmp.Or(doctor.Runbook(readinessRunbooks[check]), f.Runbook)
		case e.status != nil && allReachable(*e.status):
			f.Message += ". All controllers answer each other, so this address may be outdated or blocked, or that controller waits for a state"
			f.Next = "csm context set NAME --server …   # if that controller moved or was removed; otherwise, on its host: csm-controller ready"
			f.Runbook = doctor.Runbook("controller-moved")
		}
		out = append(out, f)
	}
	return out
}

func (e examination) credentialFindings() (out []doctor.Finding) {
	if !e.ownExpiry.IsZero() && e.ownExpiry.Sub(e.now) <= 7*24*time.Hour {
		out = append(out, doctor.Finding{Severity: doctor.Warning, Code: "own-certificate", Check: health.CheckExpiry,
			Message: "your own client certificate expires " + term.Ago(e.now, e.ownExpiry),
			Next:    "csm-controller admin add NAME   # on a controller's host"})
	}
	// The connection succeeded, so the pinned root vouches for the one that signs now.
	if e.status != nil && e.status.CAPin != "" && e.pin != "" && !strings.EqualFold(e.pin, e.status.CAPin) {
		out = append(out, doctor.Finding{Severity: doctor.Info, Code: "old-pin", Check: health.CheckExpiry,
			Message: "the pin names a previous root of the system CA; csm updates it in a context, but not in a flag or variable",
			Next:    "export CSM_CA_PIN=" + e.status.CAPin})
	}
	return out
}
