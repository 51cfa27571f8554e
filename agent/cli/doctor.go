package cli

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node"
	"github.com/cassandra-security-manager/csm/agent/node/hostcheck"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/pki/servedchain"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// check is one line of the doctor: good, warning or bad.
type check struct {
	Check  string `json:"check"`
	Result string `json:"result"`
	Detail string `json:"detail"`
	Remedy string `json:"remedy,omitempty"`
}

type doctor struct {
	checks []check
	now    time.Time
}

func (d *doctor) add(name, result, remedy, format string, args ...any) {
	d.checks = append(d.checks, check{name, result, fmt.Sprintf(format, args...), remedy})
}

func (d *doctor) err(name string, err error) {
	f := fault.From(err)
	d.add(name, "bad", f.Remedy, "%s", f.Message)
}

func doctorCommand() *cobra.Command {
	return &cobra.Command{Use: "doctor", Short: "Check everything that the agent needs, most serious problems first", Args: cobra.NoArgs,
		Long: "doctor checks configuration, state folder, identity, controllers, clocks, cassandra.yaml, keystores and their certificates, the reload command and the HOLD file. It\n" +
			"needs no controller and no login, and changes nothing. If the certificate of a running Cassandra has expired or expires within a day, the first line says:\n" +
			"do NOT restart it. Exit code 10 when something is wrong.",
		Example: "  csm-agent doctor",
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, err := load(cmd)
			if err != nil {
				return err
			}
			g := term.Of(cmd)
			ctx, cancel := g.Context(cmd.Context())
			defer cancel()
			d := &doctor{now: g.Now()}
			if _, err := loadToRun(cmd); err != nil {
				d.err("configuration", err)
			} else {
				d.add("configuration", "good", "", "mode %s, instances: %d", conf.Mode, len(conf.Cassandra))
			}
			d.hold(conf)
			d.service(ctx, options(cmd).Path)
			d.controllers(ctx, conf)
			for _, in := range conf.Cassandra {
				d.instance(ctx, conf, in)
			}
			return d.print(g)
		}}
}

var worst = map[string]int{"bad": 0, "warning": 1, "good": 2}

// print lists the checks, worst first, with doNotRestart at the top.
func (d *doctor) print(g *term.Global) error {
	slices.SortStableFunc(d.checks, func(a, b check) int {
		if r := worst[a.Result] - worst[b.Result]; r != 0 {
			return r
		}
		return first(a) - first(b)
	})
	t := &term.Table{Columns: []term.Column{{Name: "CHECK"}, {Name: "RESULT", Style: resultStyle}, {Name: "DETAIL"}, {Name: "DO"}}}
	var items []any
	bad := 0
	for _, c := range d.checks {
		t.Add(c.Check, c.Result, c.Detail, c.Remedy)
		items = append(items, c)
		if c.Result == "bad" {
			bad++
		}
	}
	if err := g.Print(term.View{Object: items, Items: items, Table: t, Name: func(i any) string { return i.(check).Check }}); err != nil {
		return err
	}
	if bad > 0 {
		return fault.New(fault.Differs, "findings", "failed checks: %d", bad).Do("each has a remedy")
	}
	return nil
}

// doNotRestart is the check whose finding outranks all others.
const doNotRestart = "DO NOT RESTART"

func first(c check) int {
	if c.Check == doNotRestart {
		return 0
	}
	return 1
}

func resultStyle(cell string) term.Style {
	return map[string]term.Style{"good": term.Good, "warning": term.Warn, "bad": term.Bad}[cell]
}

func (d *doctor) hold(conf config.Config) {
	if why, held := install.Held(conf.HoldFile); held {
		d.add("HOLD", "warning", "`csm-agent release` when it may act again", "%s", why)
		return
	}
	d.add("HOLD", "good", "", "%s is not there", conf.HoldFile)
}

func (d *doctor) controllers(ctx context.Context, conf config.Config) {
	for _, a := range conf.Controllers {
		name := "controller " + a
		c := &tls.Config{}
		var err error
		if conf.Pin != "" {
			if c, err = connection.PinnedTLS(conf.Pin, time.Now); err != nil {
				d.err(name, err)
				continue
			}
		} else {
			d.add(name, "warning", "set pin in agent.yaml", "no pin is configured, so it is not known whether this is our system")
			continue
		}
		c.NextProtos = []string{"h2"}
		began := time.Now()
		one, cancel := context.WithTimeout(ctx, 5*time.Second)
		chain, err := connection.Handshake(one, a, c)
		cancel()
		if err != nil {
			f := fault.From(err)
			if f.Code == fault.Internal {
				f = fault.New(fault.Unavailable, "unreachable", "%v", err).
					Do("check that the controller runs and that its port is open from here")
			}
			d.err(name, f)
			continue
		}
		ends := chain[0]
		if d.now.Before(ends.NotBefore) {
			d.add("clock", "bad", "set this host's clock (chrony, systemd-timesyncd)",
				"it is before %s, when the certificate of %s begins", ends.NotBefore.UTC().Format(time.RFC3339), a)
		}
		d.add(name, "good", "", "answers in %s, and is of the pinned system", time.Since(began).Round(time.Millisecond))
		d.pin(conf.Pin, chain)
	}
}

// pin warns if the pinned root is being replaced. The verified chain shows which root signs now.
func (d *doctor) pin(pin string, chain []*x509.Certificate) {
	for _, root := range chain[1:] {
		if chain[0].CheckSignatureFrom(root) == nil && bytes.Equal(root.RawSubject, root.RawIssuer) && identity.Pin(root) != pin {
			d.add("pin", "warning", "pin: "+identity.Pin(root)+" in agent.yaml",
				"the pin in agent.yaml belongs to a root of the system CA that is being replaced: new joins with this pin will fail later")
			return
		}
	}
}

func (d *doctor) instance(ctx context.Context, conf config.Config, in config.Instance) {
	name := in.StateName()
	d.folder(conf, in)
	inst, findings, err := nodestatus.Reading(conf, in).Read(in.Config)
	if err != nil {
		d.err(name+" cassandra.yaml", err)
		return
	}
	if inst.Product != "" {
		d.add(name+" product", "bad", findings[0].Remedy, "%s", findings[0].Message)
		return
	}
	d.protections(conf, in)
	errs := 0
	for _, f := range findings {
		if f.Severity == cassandra.Error {
			errs++
		}
	}
	switch {
	case errs > 0:
		d.add(name+" cassandra.yaml", "bad", "see `csm-agent inspect`", "findings: %d", errs)
	default:
		d.add(name+" cassandra.yaml", "good", "", "cluster %s, stores: %d", inst.ClusterName, len(inst.Stores))
	}
	p := node.Detect(ctx, inst)
	switch {
	case p.Down():
		d.add(name+" ports", "warning", "stores can be written before Cassandra's first start", "Cassandra does not listen")
	case !p.Normal():
		d.add(name+" ports", "warning", "nothing is changed while a node joins, leaves or drains", "only some ports listen")
	default:
		d.add(name+" ports", "good", "", "%s:%d and %s:%d listen", inst.Listen, inst.StoragePort, inst.RPC, inst.NativePort)
	}
	for _, f := range hostcheck.SpaceFindings(inst) {
		d.add(name+" disk", "bad", f.Remedy, "%s", f.Message)
	}
	for _, s := range inst.Stores {
		if f := hostcheck.RestartFinding(s); f != nil {
			d.add(name+" restart", "bad", f.Remedy, "%s", f.Message)
		}
		d.store(name, s)
		d.leaf(name, s, !p.Down())
	}
	d.reload(ctx, name, in, !p.Down())
}

func (d *doctor) folder(conf config.Config, in config.Instance) {
	name, dir := in.StateName()+" state", conf.Folder(in)
	s, running, err := nodestatus.ReadStatus(dir)
	switch {
	case err != nil:
		d.add(name, "warning", "csm-agent run", "the agent has not run here yet (%s)", dir)
	case !running:
		d.add(name, "warning", "start csm-agent", "the agent does not run")
	case s.Node == "":
		d.add(name, "bad", "give it a token: csm cluster join-command", "the agent has not joined: %s", s.Link.Error)
	default:
		d.add(name, "good", "", "the agent of %s runs", s.Node)
	}
	d.known(in.StateName(), s)
}

// known checks the agent's last saved status.
func (d *doctor) known(instance string, s nodestatus.Status) {
	if s.Copied {
		d.add(instance+" identity", "bad", "on the copy remove the state folder; then csm node resume",
			"this state folder was copied from another machine, or to one")
	}
	if s.Suspended != "" {
		d.add(instance+" identity", "bad", "csm node get "+orElse(s.Node, "NODE"), "the agent is suspended: %s", s.Suspended)
	}
	if !s.IdentityNotAfter.IsZero() && s.IdentityNotAfter.Before(d.now) {
		d.add(instance+" identity", "bad", "start the agent: it renews by itself within 180 days; later: csm system grace",
			"the agent's identity ended %s", term.Ago(d.now, s.IdentityNotAfter))
	}
	if s.Frozen != "" {
		d.add(instance+" freeze", "warning", "ask who froze it: csm status", "%s", s.Frozen)
	}
	for _, st := range s.Stores {
		switch st.State {
		case "failed":
			d.add(instance+" store "+st.Name, "bad", "csm-agent probe; then csm node renew",
				"could neither go forward nor back: %s", st.Detail)
		case "contested":
			d.add(instance+" store "+st.Name, "bad", "stop the other tool, then csm-agent release",
				"another tool writes its files: %s", st.Detail)
		}
		if st.Next.Reason == "restart-needed" {
			d.add(instance+" store "+st.Name, "bad", "restart Cassandra", "Cassandra still uses the previous password of the store")
		}
		if st.Revoked {
			d.add(instance+" revocation", "bad", "csm node renew "+orElse(s.Node, "NODE"),
				"the certificate of store %s was revoked", st.Name)
		}
	}
}

// leaf checks the certificate in a keystore on disk. Cassandra checks certificates only in handshakes. A running node
// keeps its links after its certificate expires, but no peer would accept it after a restart.
func (d *doctor) leaf(instance string, s *cassandra.Store, running bool) {
	name := instance + " certificate " + s.Name
	keys, anchors, err := readPair(s)
	if err != nil || keys == nil || len(keys.Chain) == 0 {
		return // the agent and inspect report a missing or unreadable store
	}
	end := servedchain.End(keys.Chain, append(s.ExternalCA.Roots(), anchors...))
	left, floor := end.Sub(d.now), repairFloor(s, keys)
	switch {
	case running && left < min(24*time.Hour, floor):
		d.add(doNotRestart, "bad", "keep Cassandra running; `csm why NODE` shows what holds the renewal",
			"do NOT restart Cassandra: the certificate of store %s expires %s, and only connections that are already open keep working",
			s.Name, term.Ago(d.now, end))
	case left <= 0:
		d.add(name, "bad", "start the agent before Cassandra: it writes a new one", "it ended %s", term.Ago(d.now, end))
	case left < floor:
		d.add(name, "bad", "make sure that the agent reaches a controller; `csm why NODE` says why the certificate was not renewed",
			"it ends %s", term.Ago(d.now, end))
	default:
		d.add(name, "good", "", "it ends %s", term.Ago(d.now, end))
	}
}

func (d *doctor) store(instance string, s *cassandra.Store) {
	name := instance + " store " + s.Name
	if !s.Manageable {
		d.add(name, "warning", "see `csm-agent inspect`", "can only be observed")
		return
	}
	dir := filepath.Dir(s.KeystorePath)
	f, err := os.CreateTemp(dir, ".csm-doctor-*")
	if err != nil {
		d.add(name, "bad", "give the folder to the agent's user", "%s cannot be written: %v", dir, err)
		return
	}
	_ = f.Close()
	_ = os.Remove(f.Name())
	d.add(name, "good", "", "%s can be written", dir)
}

func (d *doctor) reload(ctx context.Context, instance string, in config.Instance, running bool) {
	c := in.Command()
	path, own, err := c.Program()
	var closed error
	if running && len(in.Reload.Command) == 0 {
		closed = c.TryPort(ctx)
	}

	switch {
	case in.Reload.Polls():
		d.add(instance+" reload", "warning", "install nodetool or Java, then remove reload.way from agent.yaml",
			"no reload command: each change waits up to %s until Cassandra checks its files itself", install.PollBound)
	case fault.HasReason(err, "no-nodetool") && !running:
		d.add(instance+" reload", "warning", "run this command again when Cassandra runs",
			"unknown: without Java the agent needs JMX without TLS, and Cassandra does not listen")
	case fault.HasReason(err, "no-nodetool"):
		if _, jmxErr := c.JVM(ctx); jmxErr != nil {
			d.add(instance+" reload", "bad", "check jmx in agent.yaml; or "+fault.From(err).Remedy,
				"there is no nodetool or Java, and plain JMX failed: %v", jmxErr)
		} else {
			d.add(instance+" reload", "good", "", "Cassandra answers over JMX")
		}
	case err != nil && own:
		d.err(instance+" reload", err)
	case err != nil:
		d.add(instance+" reload", "bad", "set reload.command in agent.yaml to a program with its full path",
			"%s is not found: %v", c.Path, err)
	case closed != nil:
		d.add(instance+" reload", "bad", "set jmx.host and jmx.port in agent.yaml", "%v", closed)
	case own:
		d.add(instance+" reload", "good", "", "there is no nodetool: our own client of JMX, run by %s", path)
	default:
		d.add(instance+" reload", "good", "", "%s %v", path, c.Current().Args)
	}
}
