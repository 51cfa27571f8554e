package rotationcli

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/cassandra/workload"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// drillOpen is how long all replicas may take to answer a drill's first query.
	drillOpen = time.Minute
	// drillReconnect is the shortest time between two reconnections of the load while a gate waits for clients.
	drillReconnect = time.Minute
	// drillCertificate is the lifetime of the load's certificates.
	drillCertificate = "24h"
)

// drill is a rotation under a load.
type drill struct {
	*cli.Session
	ask      drillAsk
	site     drillSite
	plan     api.RotationPlan
	password string

	conf        atomic.Pointer[tls.Config]
	own         []string // its certificates, by id
	loads       []*workload.Load
	began       []workload.Mark
	reconnected time.Time
	report      drillReport
}

func (d *drill) run() (err error) {
	ctx := d.Cmd.Context()
	if d.ask.out != "" { // check the report file before anything changes, and keep its content
		f, err := os.OpenFile(d.ask.out, os.O_CREATE|os.O_WRONLY, 0o644)
		if err != nil {
			return fault.Wrap(err, fault.Invalid, "no-file", "the report cannot be written").Do("name another file with --out")
		}
		f.Close()
	}
	d.report = drillReport{Cluster: d.plan.Cluster, From: d.plan.AuthorityBefore, To: d.plan.AuthorityAfter, Timeline: []drillMoment{}}
	if err := d.certify(d.plan.AuthorityBefore); err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, d.revokeCertificates()) }()
	err = d.open(ctx)
	if err == nil {
		err = d.rotate(ctx)
		d.measure()
	}
	if end := d.close(); err == nil {
		err = end
	}
	if told := d.tell(); err == nil {
		err = told
	}
	if n := d.report.failed(); err == nil && n > 0 {
		err = fault.New(fault.Internal, "drill-failed", "%d queries and connections failed", n).
			Do("see the errors in the report (-o json, or --out FILE), and what went on then in its timeline")
	}
	return err
}

func (d *drill) saw(format string, args ...any) {
	m := drillMoment{d.Now().UTC(), fmt.Sprintf(format, args...)}
	d.report.Timeline = append(d.report.Timeline, m)
	d.Say("%s  %s", m.Time.Local().Format(time.TimeOnly), m.What)
}

// certify gets the load a certificate from a CA. The key stays in this process. The load trusts both CAs, as an
// application must before a rotation.
func (d *drill) certify(authority string) error {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		return err
	}
	names, err := certificate.ParseNames([]string{"csm-drill." + resource.Last(d.plan.Cluster)}, nil, nil)
	if err != nil {
		return err
	}
	csr, err := certificate.NewRequest(key, names)
	if err != nil {
		return err
	}
	body := api.IssueBody{CSR: string(certificate.EncodeRequest(csr)), Authority: authority, Validity: drillCertificate}
	v, _, err := cli.Send(d.Session, op.IssueCertificate(d.TenantName(), body))
	if err != nil {
		return err
	}
	d.own = append(d.own, resource.Last(v.Name))
	chain, err := certificate.DecodePEM([]byte(v.Chain))
	if err != nil {
		return err
	}
	roots, err := d.roots()
	if err != nil {
		return err
	}
	d.conf.Store(&tls.Config{MinVersion: tls.VersionTLS12,
		Certificates: []tls.Certificate{{PrivateKey: key, Certificate: certificate.Raw(chain)}}, RootCAs: roots})
	return nil
}

func (d *drill) roots() (*x509.CertPool, error) {
	pool := x509.NewCertPool()
	for _, name := range []string{d.plan.AuthorityBefore, d.plan.AuthorityAfter} {
		ca, _, err := cli.Get(d.Session, op.GetAuthority(name))
		if err != nil {
			return nil, err
		}
		for _, i := range ca.Issuers {
			if i.Kind == "root" {
				pool.AppendCertsFromPEM([]byte(i.PEM))
			}
		}
	}
	return pool, nil
}

// open starts the load and lets it run alone.
func (d *drill) open(ctx context.Context) error {
	for i, dc := range d.site.datacenters() {
		within, cancel := context.WithTimeout(ctx, drillOpen)
		l, err := workload.Start(within,
			workload.Options{Hosts: d.site.hosts[dc], Port: d.site.port, Keyspace: d.ask.named(i), Own: true, Datacenter: dc,
				Rate:        d.ask.rate,
				Replication: map[string]int{dc: d.ask.replication(d.site, dc)}, User: d.ask.user, Password: d.password, TLS: d.conf.Load})
		cancel()
		if errors.Is(err, workload.ErrKeyspace) {
			return fault.Wrap(err, fault.Refused, "keyspace-exists", "the drill takes no keyspace that it has not made").
				Do("give another beginning: --keyspace; or remove %s, if an earlier drill has left it", d.ask.named(i))
		}
		if err != nil {
			return fault.Wrap(err, fault.Unavailable, "no-load", "data centre %s takes no load of this drill", dc).
				Do("check that this machine reaches every CQL port, and add --cql-user if Cassandra requires a login; " +
					"the cluster was not changed")
		}
		d.loads, d.began = append(d.loads, l), append(d.began, l.Mark())
	}
	d.saw("the load runs alone for %s", d.ask.rest)
	if err := cli.Pause(ctx, d.ask.rest); err != nil {
		return err
	}
	d.report.Rest = d.since()
	for i, l := range d.loads {
		d.began[i] = l.Mark()
	}
	return nil
}

// since is what each load saw since its mark.
func (d *drill) since() (out []drillLoad) {
	for i, l := range d.loads {
		r := l.Since(d.began[i])
		out = append(out, drillLoad{Datacenter: d.site.datacenters()[i], Queries: r.Queries, Connections: r.Connections,
			Failed: r.Failed, Wrong: r.Wrong,
			P99Millis: float64(r.P99.Microseconds()) / 1000, Errors: r.Errors})
	}
	return out
}

func (d *drill) measure() {
	if d.report.Rest != nil {
		d.report.During = d.since()
	}
}

func (d *drill) rotate(ctx context.Context) error {
	began := d.Now()
	defer func() { d.report.Seconds = d.Now().Sub(began).Seconds() }()
	p, err := d.agreed()
	if err != nil {
		return err
	}
	r, _, err := d.ask.start(d.Session, p, d.ask.bake, nil)
	if err != nil {
		return err
	}
	d.report.Rotation = r.Name
	d.saw("%s began", cli.Short(r.Name))
	if r, err = d.follow(ctx, r, "reissued"); err != nil {
		return err
	}
	// The load renews like any application, because the retire waits for it.
	if err := d.certify(d.plan.AuthorityAfter); err != nil {
		return err
	}
	if err := d.reconnect("it has a certificate of the new CA"); err != nil {
		return err
	}
	if !d.ask.retire || r.Phase == "done" {
		return nil
	}
	if err := d.retire(ctx, r); err != nil {
		return err
	}
	_, err = d.follow(ctx, r, "done")
	return err
}

// agreed returns the current plan, which includes the load's own certificate. Any other change since the
// operator's confirmation is an error.
func (d *drill) agreed() (api.RotationPlan, error) {
	p, _, err := planRotation(d.Session, d.ask.rotationAsk)
	if err != nil {
		return p, err
	}
	if changed := differences(d.gist(d.plan), d.gist(p)); len(changed) > 0 {
		return p, fault.New(fault.Stale, "plan-hash", "the plan has changed since it was confirmed: %s",
			clip.Ellipsis(strings.Join(changed, ", "), 300)).Do("check the plan again with --dry-run; the cluster was not changed")
	}
	return p, nil
}

// differences returns the items that only one of the lists has.
func differences(before, after []string) []string {
	before, after = slices.Sorted(slices.Values(before)), slices.Sorted(slices.Values(after))
	return slices.DeleteFunc(slices.Concat(before, after), func(item string) bool {
		_, was := slices.BinarySearch(before, item)
		_, is := slices.BinarySearch(after, item)
		return was && is
	})
}

// gist is what a person agrees to in a plan.
func (d *drill) gist(p api.RotationPlan) []string {
	out := slices.Concat([]string{p.Kind, p.AuthorityBefore, p.AuthorityAfter}, p.AddSHA256, p.WithdrawSHA256)
	for _, m := range p.Members {
		out = append(out, "member "+m.Name+" "+m.HostID)
	}
	for _, x := range p.Clients {
		mine := slices.ContainsFunc(d.own, func(id string) bool { return strings.HasPrefix(id, x.Name) })
		if !mine && !x.Seen { // seen clients change often
			out = append(out, "client "+x.Name)
		}
	}
	return out
}

// follow waits for a phase. If a gate waits for the load's connections, the load reconnects like a restarted
// application.
func (d *drill) follow(ctx context.Context, r rotationView, want string) (rotationView, error) {
	for {
		if x, _, err := cli.Do(ctx, d.Session, getRotation(r.Name).With(op.Linearizable())); err == nil {
			if x.Phase != d.report.Phase {
				d.saw("phase %s; %d queries so far, %d failed", x.Phase, d.queries(), d.failures())
			}
			r, d.report.Phase = x, x.Phase
		} else if !fault.Is(err, fault.Unavailable) {
			return r, err
		}
		switch {
		case r.Phase == want || r.Phase == "done":
			return r, nil
		case r.Phase == "rolled-back" || r.State == "paused" || r.State == "halted":
			return r, r.ended(want)
		}
		if err := d.waitedFor(r.Reasons); err != nil {
			return r, err
		}
		if err := cli.Pause(ctx, time.Second); err != nil {
			d.Say("the load has ended; the rotation continues: %s", cli.Hand("", "rotation", "status", r.Name, "--wait").Command)
			return r, err
		}
	}
}

// waitedFor reconnects the load if a gate waits for clients.
func (d *drill) waitedFor(reasons []api.Reason) error {
	i := slices.IndexFunc(reasons, func(r api.Reason) bool { return r.Code == "canary" || r.Code == "seen" })
	if i < 0 || d.Now().Sub(d.reconnected) < drillReconnect {
		return nil
	}
	d.reconnected = d.Now()
	return d.reconnect(sentence(reasons[i]))
}

func (d *drill) reconnect(why string) error {
	for _, l := range d.loads {
		if err := l.Reconnect(); err != nil {
			return fault.Wrap(err, fault.Unavailable, "no-load", "the test load failed to reconnect")
		}
	}
	d.saw("the load reconnects: %s", why)
	return nil
}

func (d *drill) queries() (n uint64) {
	for _, l := range d.since() {
		n += l.Queries
	}
	return n
}

func (d *drill) failures() (n uint64) {
	for _, l := range d.since() {
		n += l.Failed
	}
	return n
}

// retire withdraws the old CA as soon as every gate holds.
func (d *drill) retire(ctx context.Context, r rotationView) error {
	told := ""
	for {
		p, _, err := planRetire(d.Session, r.Name)
		if err != nil && !fault.Is(err, fault.Unavailable) {
			return err
		} else if err == nil && d.clear(p.Reasons) {
			_, _, err := retire(d.Session, r.Name, p.Hash, d.ask.except)
			if err == nil {
				d.saw("retired")
			}
			if err == nil || !fault.Is(err, fault.Stale) && !fault.Is(err, fault.Refused) {
				return err
			}
		}
		if len(p.Reasons) > 0 && sentence(p.Reasons[0]) != told {
			told = sentence(p.Reasons[0])
			d.saw("the retire waits: %s", told)
		}
		if err := d.waitedFor(p.Reasons); err != nil {
			return err
		}
		if err := cli.Pause(ctx, 2*time.Second); err != nil {
			d.Say("the load has ended; to withdraw the old CA: %s", cli.Hand("", "rotation", "retire", r.Name, "--dry-run").Command)
			return err
		}
	}
}

// clear reports whether all gates are open, apart from the named exceptions. The leader checks them again.
func (d *drill) clear(reasons []api.Reason) bool {
	return !slices.ContainsFunc(reasons, func(r api.Reason) bool {
		return !slices.Contains(d.ask.except, r.Node) && !slices.Contains(d.ask.except, r.Code)
	})
}

// close ends the load and removes its keyspaces, also when the drill was interrupted.
func (d *drill) close() error {
	var left []string
	for i, l := range d.loads {
		l.Pause()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(d.Cmd.Context()), drillOpen)
		if err := l.Drop(ctx); err != nil {
			left = append(left, fmt.Sprintf("%s (%v)", d.ask.named(i), err))
		}
		cancel()
		l.Stop()
	}
	if left != nil {
		return fault.New(fault.Partial, "keyspaces-left", "keyspaces of the drill could not be removed: %s", strings.Join(left, ", ")).
			Do("remove them with DROP KEYSPACE")
	}
	return nil
}

// revokeCertificates revokes the load's certificates, also after an interruption, because a later retire would wait for
// them. Any that remain expire within a day.
func (d *drill) revokeCertificates() (failed error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(d.Cmd.Context()), drillOpen)
	defer cancel()
	for _, id := range d.own {
		r := op.RevokeCertificate(d.TenantName()+"/certificates/"+id, api.RevokeBody{Reason: "cessationOfOperation"})
		if _, _, err := cli.Do(ctx, d.Session, r); err != nil {
			d.Say("the drill's certificate %.8s stays valid for up to %s: %v", id, drillCertificate, err)
			failed = fault.New(fault.Partial, "not-revoked", "a certificate of the drill was not revoked").
				Do("run `csm certificate revoke %.16s`", id)
		}
	}
	return failed
}

// tell prints the report and writes it to its file.
func (d *drill) tell() error {
	if d.report.During == nil {
		return nil
	}
	raw, err := json.MarshalIndent(d.report, "", "  ")
	if err != nil {
		return err
	}
	if d.ask.out != "" {
		if err := os.WriteFile(d.ask.out, append(raw, '\n'), 0o644); err != nil {
			return fault.Wrap(err, fault.Partial, "not-written", "the report could not be written").Do("take it with -o json")
		}
		d.Say("wrote %s", d.ask.out)
	}
	note := "no rotation began"
	if d.report.Rotation != "" {
		note = fmt.Sprintf("%s is in phase %s after %.0f s, with %d failures", cli.Short(d.report.Rotation), d.report.Phase,
			d.report.Seconds, d.report.failed())
	}
	if d.report.Phase == "reissued" {
		note += "\nthe old CA is trusted still; withdraw it: " + cli.Hand("", "rotation", "retire", d.report.Rotation,
			"--dry-run").Command + "\nor turn round: " + cli.Hand("", "rotation", "rollback", d.report.Rotation, cli.ReasonFlag).Command
	}
	return d.Print(term.View{Object: raw, Table: d.report.table(), Note: note})
}
