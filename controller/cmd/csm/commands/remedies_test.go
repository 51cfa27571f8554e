//go:build components

package commands_test

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A remedyCase causes one kind of problem.
type remedyCase struct {
	user
	// values replace the placeholders of the command, in pairs.
	values []string
	// then does what agents and loops do in answer to the command.
	then func()
}

const remedyDay = 24 * time.Hour

var remedyCases = map[string]func(*remedyCase){
	"agent-suspended": func(r *remedyCase) {
		r.installed()
		r.obey("csm node suspend prod/n1 --reason doubt")
	},
	"copied-state": func(r *remedyCase) {
		a := r.installed()
		r.values = []string{"MACHINE", fmt.Sprintf("%x", a.Agent.Machine)}
		a.Agent.Machine = []byte("a copy")
		report, err := registry.Report{UID: a.UID, Incarnation: a.Incarnation, Agent: a.Agent, Instance: a.Instance}.Encode()
		r.must(err)
		if r.w.Fleet.Reported(r.t.Context(), report) == nil {
			r.t.Fatal("the report of a copy was accepted")
		}
	},
	"node-name-issued": func(r *remedyCase) {
		r.prints(0, "app create orders --dns n1.example --ca internal")
		r.prints(0, "certificate issue --app orders --profile server --server-key P-384 --out ~/orders.pem")
		r.installed()
	},
	"frozen": func(r *remedyCase) {
		r.w.Cluster("prod")
		r.confirms("cluster freeze prod --reason audit")
	},
	"expires-frozen": func(r *remedyCase) {
		r.expiring()
		r.confirms("node freeze prod/n1 --reason audit")
	},
	"leaf-expires": func(r *remedyCase) {
		r.values = []string{"--wait", ""} // the agent acts only after the command
		r.renewsOnRequest(r.expiring())
	},
	"leaf-revoked": func(r *remedyCase) {
		a := r.installed()
		r.obey(fmt.Sprintf("csm certificate revoke %x --why superseded", a.Store.LeafSha256))
		r.renewsOnRequest(a)
	},
	"store-failed": func(r *remedyCase) {
		a := r.installed()
		a.Store.State = agentv1.InstallState_INSTALL_STATE_FAILED
		a.Report()
		r.renewsOnRequest(a)
	},
	"gave-up": func(r *remedyCase) {
		r.failMoves(5, agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK, "reload-failed: no JMX")
	},
	"move-refused": func(r *remedyCase) {
		r.failMoves(1, agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED, "store-unwritable: read-only")
	},
	"names-required": func(r *remedyCase) {
		a := r.foreignRing()[0]
		a.Store.Required = &agentv1.Names{Ips: []string{"192.0.2.1"}}
		a.Report()
	},
	"removal-proposed": func(r *remedyCase) {
		var gone *resttest.Agent
		peers := r.runningRing(func(a *resttest.Agent) {
			if gone == nil { // once the ring is known, a join needs approval
				gone = r.w.Join(resource.Parent(a.Node), "n3")
			}
		})
		gone.Instance.HostId, gone.Instance.Running = "03030303-0303-0303-0303-030303030303", true
		gone.Instance.Ring = peers[0].Instance.Ring // it does not list n3
		gone.Report()
	},

	"no-backup": func(r *remedyCase) { r.then = r.w.WaitForJobs },
	"backup-old": func(r *remedyCase) {
		r.w.BackUp()
		r.w.Pass(9 * remedyDay)
		r.then = r.w.WaitForJobs
	},
	"backup-unusable": func(r *remedyCase) {
		r.w.BackUp()
		folder := strings.TrimPrefix(r.w.Config.Backup.To, "file://")
		r.must(os.RemoveAll(folder))
		r.must(os.Mkdir(folder, 0o700))
		for range 2 { // a file counts as lost at the second check
			r.w.RunLoop("check backup files")
		}
		r.then = r.w.WaitForJobs
	},
	"restore-held": func(r *remedyCase) { r.beginEra(restored.FromBackup) },
	"upgrade-waiting": func(r *remedyCase) {
		r.w.Quorum.Upgrades(consensus.Upgrade{Phase: consensus.UpgradeWaiting, Pending: []int{310}})
	},

	"tenant-suspended": func(r *remedyCase) { r.confirms("tenant suspend default --reason unpaid") },
	"tenant-quota": func(r *remedyCase) {
		r.obey("csm tenant set-quota default --max-certificates-per-day 1")
		r.ok(r.issueIn("default", "internal"))
		r.values = []string{"NUMBER", "2"}
	},
	"authority-revoked": func(r *remedyCase) { r.revokeCA("internal", "eu-1", "superseded") },
	"policy-misread": func(r *remedyCase) {
		const rule = "rules:\n- name: a\n  message: no\n  deny: "
		r.stored(&clusterv1.SetRules{Kind: "policy", Name: "first", Text: rule + "! previous.exists"})
		r.values = []string{"first.yaml", r.file("first.yaml", rule+"'!previous.exists'")}
	},
	"template-misread": func(r *remedyCase) {
		const text = "base: node\nsubject:\n  common_name: "
		r.stored(&clusterv1.SetRules{Kind: "template", Name: "ring", Text: text + "0042", Grants: []string{"cn 34"}})
		r.values = []string{"ring.yaml", r.file("ring.yaml", text+"'0042'")}
	},
	"remediation-stopped": func(r *remedyCase) {
		r.runningRing(func(*resttest.Agent) {})
		r.obey("csm compliance profile set ring -f " + r.file("ring.yaml",
			"title: Ring\nrules: [{id: all, title: All, subject: ring, severity: high, require: 'false', actions: [rollout]}]\n"))
		r.withFindings(1)
		r.obey("csm compliance settings --automatic rollout")
		r.w.RunLoop("start remediations")
		r.obey("csm rollout abort -c prod --reason test")
		r.w.RunLoop("follow remediations")
	},

	"database-unreachable": func(r *remedyCase) {
		ring := r.startCassandra()
		own := ring.roles["csm"]
		delete(ring.roles, "csm")
		r.prints(0, "db connect -c prod")
		r.prints(10, "db check -c prod")

		ring.mu.Lock()
		defer ring.mu.Unlock()
		ring.roles["csm"] = own
	},
	"role-drift": func(r *remedyCase) {
		r.database().answer("REVOKE 'shop_reader' FROM 'alice'", 0)
		r.prints(10, "db check")
	},
	"review-overdue": func(r *remedyCase) {
		r.database()
		r.prints(0, "db review start q4 --due 1d")
		r.w.Pass(2 * remedyDay)
	},
	"bundle-expires": func(r *remedyCase) {
		r.database()
		r.prints(0, "app create orders")
		r.prints(0, "bundle create orders --role shop_reader --ttl 7d --out ~/first.zip")
		r.w.Pass(6 * remedyDay)
		r.values = []string{" -T", " --out ~/second.zip -T"} // not into the source folder
	},
}

func TestARemedyEndsItsProblemInAnyContext(t *testing.T) {
	t.Parallel()
	for kind, cause := range remedyCases {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			r := &remedyCase{user: newUser(t), then: func() {}}
			cause(r)

			admin := r.w.Client(&r.w.Ada)
			f, _ := r.findingOfType(admin, kind)
			if f.Command == nil {
				t.Fatalf("got the finding %+v, want one with a command", f)
			}
			r.wantText(f.Next, f.Command.Line)

			r.env["CSM_TENANT"], r.env["CSM_CLUSTER"] = "another", "elsewhere"
			r.obey(strings.NewReplacer(r.values...).Replace(f.Command.Line))
			r.then()

			if after, lasts := r.findingOfType(admin, kind); lasts {
				t.Errorf("after `%s`: got %q, want no finding", f.Command.Line, after.Message)
			}
		})
	}
}

// obey runs a printed command, and confirms it.
func (r *remedyCase) obey(line string) {
	r.t.Helper()
	line, _, _ = strings.Cut(strings.TrimPrefix(line, "csm "), "#")

	if before, after, hasPlan := strings.Cut(line, "--dry-run"); hasPlan {
		r.confirms(before + after)
	} else {
		r.prints(0, line+" --yes")
	}
}

func (r *remedyCase) database() (ring *cassandra) {
	r.user, ring = withDatabase(r.t)
	return ring
}

func (r *remedyCase) installed() *resttest.Agent {
	a := r.w.Join(r.w.Cluster("prod"), "n1")
	a.Install()
	return a
}

func (r *remedyCase) expiring() *resttest.Agent {
	a := r.installed()
	a.Store.NotAfter = timestamppb.New(r.w.Log.Clock.Now().Add(3 * remedyDay))
	a.Report()
	return a
}

func (r *remedyCase) generationOf(a *resttest.Agent) uint64 {
	n, err := r.w.Fleet.GetNode(r.t.Context(), a.Node)
	r.must(err)
	return n.Stores[0].Generation
}

// renewsOnRequest lets the agent install a new certificate, but only if the remedy has asked for one.
func (r *remedyCase) renewsOnRequest(a *resttest.Agent) {
	before := r.generationOf(a)
	r.then = func() {
		if r.generationOf(a) > before {
			a.Store.NotAfter = timestamppb.New(r.w.Log.Clock.Now().Add(90 * remedyDay))
			a.Install()
		}
	}
}

func (r *remedyCase) failMoves(count int, outcome agentv1.MoveOutcome, detail string) {
	a := r.w.Join(r.w.Cluster("prod"), "n1")
	for range count {
		claim, _, err := r.w.Fleet.Claim(r.t.Context(), a.UID, &agentv1.ClaimMoveRequest{Node: a.Node, Incarnation: a.Incarnation,
			Store: "node", Generation: r.generationOf(a), Kind: agentv1.MoveKind_MOVE_KIND_FIRST, RequestId: rand.Text()})
		r.must(err)
		r.must(r.w.Fleet.Complete(r.t.Context(), a.UID, a.Incarnation,
			&agentv1.ReportMoveRequest{Claim: claim, Outcome: outcome, Store: a.Store, Detail: detail}))
	}
}
