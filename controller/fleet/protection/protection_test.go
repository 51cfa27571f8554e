package protection

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// sound returns a cluster of three whose nodes passed all attempts one, two and three minutes ago.
func sound() Cluster {
	c := Cluster{Name: "tenants/t/clusters/prod", Now: time.Unix(1e9, 0), Declared: Declared{Required: without(Names(), extras), Model: usual, Time: 1000}}
	for i := range 3 {
		f := &agentv1.MigrationFacts{File: usual.Proto(), Running: usual.Proto(), ManageYaml: true, Proofs: &agentv1.ProtectionProofs{},
			Doors: &agentv1.DoorFacts{Listeners: &agentv1.ListenerFacts{}},
			Guard: &agentv1.GuardFacts{Required: without(Names(), extras), DeclareTime: timestamppb.New(time.UnixMilli(c.Declared.Time))}}
		for _, name := range without(Names(), []string{nodeconfig.RoleReplicas}) {
			f.Proofs.Proofs = append(f.Proofs.Proofs, &agentv1.ProtectionProof{Name: name,
				Result: agentv1.ProtectionResult_PROTECTION_RESULT_KEPT, Time: timestamppb.New(c.Now.Add(-time.Duration(i+1) * time.Minute))})
		}
		c.Nodes = append(c.Nodes, Report{Name: fmt.Sprint(c.Name, "/nodes/n", i+1), Connected: true, Running: true, Facts: f})
	}
	return c
}

func (n Report) lose(name string) {
	n.proof(name).Result = agentv1.ProtectionResult_PROTECTION_RESULT_LOST
}

func TestEachDifferenceIsNamedWithItsRemedy(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*Cluster, *Report)
		want   []string
	}{
		"nothing": {func(*Cluster, *Report) {}, nil},
		"logins": {func(_ *Cluster, n *Report) {
			n.lose("logins")
			n.lose("permissions")
			n.Facts.Running.Authenticator = ""
		},
			[]string{"error n2 accepts sessions without a login; `csm cluster secure prod -T t`"}},
		"a loss that no migration would see": {func(_ *Cluster, n *Report) { n.lose("client-tls") },
			[]string{"something else overrides them; run `csm-agent inspect`"}},
		"JMX that CSM's line cannot close": {func(_ *Cluster, n *Report) {
			n.lose("jmx")
			n.Facts.Doors.Doors = []*agentv1.Door{{Name: "jmx", Obstacle: "remove that option"}}
		}, []string{"error n2 accepts remote JMX without a login; remove that option; then restart Cassandra"}},
		"the agent leaves after a loss": {func(_ *Cluster, n *Report) { n.lose("logins"); n.Connected = false },
			[]string{"error n2 accepts sessions"}},
		"nodetool": {func(_ *Cluster, n *Report) { n.lose("audit-log") },
			[]string{"error n2 has its audit log off or filtered; run `nodetool enableauditlog`"}},
		"a file that does not parse": {func(_ *Cluster, n *Report) { n.Facts.File = nil }, []string{"warning the agent cannot read"}},
		"the default password on two nodes": {func(c *Cluster, n *Report) { n.lose("no-default-password"); c.Nodes[2].lose("no-default-password") },
			[]string{"error n2 accepts the default password"}},
		"settings without an attempt": {func(_ *Cluster, n *Report) {
			n.Facts.Proofs, n.Facts.Guard, n.Facts.Running.ClientOptional = nil, nil, true
		},
			[]string{"error n2 accepts clients in plaintext;"}},
		"the file of a stopped node": {func(_ *Cluster, n *Report) { n.Running, n.Facts.File.Authenticator = false, "" },
			[]string{"error cassandra.yaml would weaken n2 at its next start: authenticator must be PasswordAuthenticator; `csm protection repair"}},
		"the old cassandra-env.sh": {func(c *Cluster, _ *Report) { c.Declared.Model.JVM.GuardJMX, c.Nodes = true, c.Nodes[1:2] },
			[]string{"error cassandra-env.sh would weaken n2 at its next start: CSM's line for jmx must be at the end"}},
		"a file that belongs to a tool": {func(_ *Cluster, n *Report) { n.Facts.ManageYaml, n.Facts.File.AuditLog = false, false },
			[]string{"audit_logging_options.enabled must be true; CSM cannot repair it"}},
		"an automatic repair": {func(c *Cluster, n *Report) { n.Facts.Guard.RepairTime = timestamppb.New(c.Now) },
			[]string{"warning another program weakened"}},
		"a new node": {func(_ *Cluster, n *Report) { n.Running, n.Facts.Guard, n.Facts.File.AuditLog = false, nil, false }, nil},
		"the report of a join, which has no helper": {func(_ *Cluster, n *Report) {
			n.Running, n.Facts.Guard, n.Facts.File.AuditLog, n.Facts.ManageYaml = false, nil, false, false
		}, nil},
		"a restore from before the securing": {func(c *Cluster, n *Report) { c.Declared = Declared{}; n.lose("logins") },
			[]string{"warning the agents keep protections", "error n2 accepts sessions"}},
		"lowered, and the agents do not know yet": {func(c *Cluster, n *Report) { c.Declared = Declared{Time: 2000}; n.lose("logins") }, nil},
		"one node claims a later list": {func(c *Cluster, n *Report) {
			c.Declared, n.Facts.Guard.DeclareTime = Declared{Time: 2000}, timestamppb.New(c.Now)
		}, nil},
	} {
		c := sound()
		test.change(&c, &c.Nodes[1])

		var got []string
		for _, x := range c.Status().Conditions {
			got = append(got, x.Severity+" "+x.Message+"; "+x.Remedy)
		}
		if !slices.EqualFunc(got, test.want, strings.Contains) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestTestedNeedsARecentAttemptOnEveryNode(t *testing.T) {
	logins := func(c Cluster) Protection { return c.Protections()[slices.Index(Names(), "logins")] }
	if got, want := logins(sound()).TestTime, sound().Now.Add(-3*time.Minute); !got.Equal(want) {
		t.Errorf("got the time %v, want that of the oldest attempt, %v", got, want)
	}

	for name, test := range map[string]struct {
		change func(*Report)
		state  string
	}{
		"unreachable": {func(n *Report) { n.Connected = false }, "unknown"},
		"stopped":     {func(n *Report) { n.Running = false }, "unknown"},
		"lost":        {func(n *Report) { n.lose("logins") }, "partly"},
		"no answer":   {func(n *Report) { n.proof("logins").Result = 0 }, "on"},
		"old":         {func(n *Report) { n.proof("logins").Time.Seconds -= 86400 }, "on"},
	} {
		c := sound()
		test.change(&c.Nodes[1])

		if got := logins(c); got.State != test.state || !got.TestTime.IsZero() {
			t.Errorf("%s: got %+v, want the state %s and no time", name, got, test.state)
		}
	}
}

func TestAnAnswerAboutAShorterListIsIncomplete(t *testing.T) {
	c := sound()
	c.Declared.Prove = 7
	for _, n := range c.Nodes {
		n.Facts.Proofs.Prove = 7
	}
	late := c.Nodes[1]
	late.Facts.Proofs.Proofs = late.Facts.Proofs.Proofs[1:]

	if got, want := c.Status().Proving, []string{late.Name}; !slices.Equal(got, want) {
		t.Errorf("got the pending nodes %v, want %v", got, want)
	}
}

func TestAnExtraIsShownAndAwaitedOnlyWhereItIsRequiredAndKnown(t *testing.T) {
	c := sound()
	isEndpoints := func(p Protection) bool { return p.Name == nodeconfig.Endpoints }
	if slices.ContainsFunc(c.Protections(), isEndpoints) {
		t.Error("got endpoints among the protections of a cluster that has not chosen it")
	}

	c.Declared.Required = append(c.Declared.Required, nodeconfig.Endpoints)
	if !slices.ContainsFunc(c.Protections(), isEndpoints) {
		t.Error("got no endpoints among the protections of a cluster that requires it")
	}

	earlier := Report{Connected: true, Running: true, Facts: &agentv1.MigrationFacts{Proofs: &agentv1.ProtectionProofs{Prove: 1}}}
	if earlier.owesProofs([]string{nodeconfig.Endpoints}, 1) {
		t.Error("got a wait for an attempt that an agent of 1.2 does not know")
	}
}

func TestLocalLoginsAreLostOnlyOnANodeThatTheyBind(t *testing.T) {
	c := sound()
	c.Declared.Required = append(c.Declared.Required, nodeconfig.LocalLogins)
	for _, n := range c.Nodes {
		n.Facts.Doors.Doors = []*agentv1.Door{{Name: nodeconfig.Endpoints}}
		n.lose(nodeconfig.LocalLogins)
	}
	if got := c.Status().Conditions; len(got) > 0 {
		t.Errorf("got %v, want no condition in a large data centre", got)
	}

	c.Nodes[1].Facts.Guard.Required = c.Declared.Required
	got := c.Status().Conditions
	if len(got) != 1 || got[0].Type != protectionLost.Type {
		t.Errorf("got %v, want the loss on n2", got)
	}
}

func TestTheExtrasWaitForTheFinalizedUpgrade(t *testing.T) {
	names := []string{nodeconfig.InternodeTLS, nodeconfig.Endpoints, nodeconfig.JMXLogin}
	before, after := Cluster{isBefore13: true}, Cluster{}

	if got := before.Available(names); !slices.Equal(got, names[:1]) {
		t.Errorf("got %v in force, want %v", got, names[:1])
	}
	if before.checkNames(names) == nil {
		t.Error("got no refusal of a name that controllers of 1.2 refuse")
	}
	if err := after.checkNames(names); err != nil {
		t.Errorf("after the upgrade: got %v, want no error", err)
	}
}
