package protection

import (
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// repairNoticeFor is how long an automatic repair is reported.
const repairNoticeFor = time.Hour

var (
	protectionLost = health.Define(health.Kind{Type: "protection-lost", Scope: health.Node, Severity: health.Error, Urgent: true,
		Check: health.CheckCassandra, Doc: "Cassandra runs without a protection that its cluster requires."})
	defaultPasswordBack = health.Define(health.Kind{Type: "default-password-accepted", Scope: health.Cluster, Severity: health.Error, Urgent: true,
		Check: health.CheckCassandra, Doc: "A protected cluster accepts the default password of the role cassandra."})
	fileWeakened = health.Define(health.Kind{Type: "settings-weakened", Scope: health.Node, Severity: health.Error, Urgent: true,
		Check: health.CheckCassandra, Doc: "cassandra.yaml lacks a protection that the cluster requires."})
	fileRepaired = health.Define(health.Kind{Type: "settings-repaired", Scope: health.Node, Severity: health.Warning, Advice: true,
		Check: health.CheckCassandra, Doc: "Within the last hour, the agent has repaired a weakened cassandra.yaml."})
	fileUnknown = health.Define(health.Kind{Type: "settings-unknown", Scope: health.Node, Severity: health.Warning, Advice: true,
		Check: health.CheckCassandra, Doc: "The agent cannot tell whether cassandra.yaml has the required protections."})
	protectionUntested = health.Define(health.Kind{Type: "protection-untested", Scope: health.Node, Severity: health.Info,
		Check: health.CheckCassandra, Doc: "The agent cannot try a required protection."})
	protectionsForgotten = health.Define(health.Kind{Type: "protections-forgotten", Scope: health.Cluster, Severity: health.Warning,
		Advice: true, Check: health.CheckCassandra, WaitsFor: "protection:keep",
		Doc: "The agents keep protections that the restored state of the controllers lacks."})
)

// Conditions returns the problems that all nodes of the cluster share.
func (c Cluster) Conditions() (out []health.Condition) {
	out = c.loginConditions()
	required := c.Required()
	if len(required) == 0 {
		return out
	}
	id := resource.Last(c.Name)

	if names := c.forgotten(); len(names) > 0 {
		out = append(out, protectionsForgotten.On(c.Name, "the agents keep protections that are newer than the restored backup: %s",
			strings.Join(names, ", ")).Fix("store them again with {}", "csm protection keep "+id).Via(health.KeepProtections))
	}

	// The role is shared by all nodes, so it is one problem.
	accepts := func(n Report) bool { return n.lacks(nodeconfig.NoDefaultPassword) }
	if i := slices.IndexFunc(c.Nodes, accepts); i >= 0 && slices.Contains(required, nodeconfig.NoDefaultPassword) {
		out = append(out, defaultPasswordBack.On(c.Name, "%s accepts the default password of the role cassandra", c.Nodes[i].id()).
			Fix("retire the role with {}; with another authenticator, change its password there", "csm cluster secure "+id).
			Via(health.SecureCluster))
	}
	return out
}

// Conditions returns where one node differs from what its cluster has declared.
func (n Report) Conditions(d Declared, now time.Time) []health.Condition {
	required, model := n.obeys(d)
	if len(required) == 0 {
		return n.portConditions(d, nil)
	}
	return slices.Concat(n.losses(required), n.fileProblems(required, model, now), n.portConditions(d, required), n.untested(required, now),
		n.lockedOutBackups(required))
}

func (n Report) clusterID() string { return resource.Segment(n.Name, "clusters") }

func (n Report) losses(required []string) []health.Condition {
	var lost, texts []string
	for _, r := range rules {
		if slices.Contains(required, r.Name) && r.Name != nodeconfig.NoDefaultPassword && n.lacks(r.Name) {
			if lost = append(lost, r.Name); !slices.Contains(lost, r.Needs) {
				texts = append(texts, r.Loss)
			}
		}
	}
	if len(lost) == 0 {
		return nil
	}

	c := protectionLost.On(n.Name, "%s %s", n.id(), strings.Join(texts, ", and "))
	c.Affected, c.Parts = len(lost), strings.Join(lost, "\n")
	if s := n.running(); len(lost) == 1 && lost[0] == nodeconfig.AuditLogOn && (s == nil || s.Access.AuditLog) {
		return []health.Condition{c.Fix("run {} on the node", "nodetool enableauditlog")}
	}
	if why := n.whyLineFails(); why != "" && slices.Equal(lost, []string{nodeconfig.PostQuantum}) {
		lower := "csm protection lower " + n.clusterID() + " --protection post-quantum --reason ..."
		return []health.Condition{c.Fix(why+". To do without this protection, run {}", lower)}
	}
	if why := n.reported(nodeconfig.JMXClosed).GetObstacle(); why != "" && slices.Equal(lost, []string{nodeconfig.JMXClosed}) {
		return []health.Condition{c.Do(why + "; then restart Cassandra")}
	}
	if n.settingsClaim(lost) {
		return []health.Condition{c.Fix("its settings are right, so something else overrides them; "+
			"run {} on the node, correct what it finds, and restart Cassandra", "csm-agent inspect")}
	}
	if n.Facts.GetDoors().GetFollowsManifest() {
		return []health.Condition{n.withPatchRemedy(c)}
	}
	return []health.Condition{c.Fix("{} writes the settings again and restarts only such nodes", "csm cluster secure "+n.clusterID()).
		Via(health.SecureCluster)}
}

// withPatchRemedy is for a pod, whose files CSM cannot repair.
func (n Report) withPatchRemedy(c health.Condition) health.Condition {
	return c.Fix("its manifest lacks the settings; {} writes a patch with them",
		"csm protection export "+n.clusterID()+" --manifest FILE --out-dir patches")
}

// settingsClaim reports whether both the file and the running settings have these protections. A migration then finds nothing to do.
func (n Report) settingsClaim(names []string) bool {
	running, file := n.running(), nodeconfig.FromProto(n.Facts.GetFile())
	return running != nil && file != nil && len(without(names, running.Protections()))+len(without(names, file.Protections())) == 0
}

// describeChange says what must change in cassandra.yaml. The agent knows if another option than the key itself is the cause.
func (n Report) describeChange(c nodeconfig.KeyChange) string {
	for _, o := range n.Facts.GetDoors().GetOverrides() {
		if o.Key == c.Path() {
			return o.Change
		}
	}
	return c.Path() + " must be " + c.To
}

func (n Report) fileProblems(required []string, model nodeconfig.Settings, now time.Time) []health.Condition {
	guard, changes := n.Facts.GetGuard(), n.weakerKeys(required, model)
	export := "csm protection export " + n.clusterID() + " --out-dir vars"

	if n.hasUnknownFile() {
		return []health.Condition{fileUnknown.On(n.Name, "the agent cannot read cassandra.yaml of %s, so its next start may fail or weaken it",
			n.id()).Fix("correct the file; {} names the cause", "csm node get "+resource.Short(n.Name)).Via(health.OpenNode)}
	}
	if len(changes) == 0 {
		if t := guard.GetRepairTime(); t != nil && now.Sub(t.AsTime()) < repairNoticeFor {
			return []health.Condition{fileRepaired.On(n.Name, "another program weakened the configuration of %s, and the agent has repaired it: %s",
				n.id(), strings.Join(guard.RepairedKeys, ", ")).From(t.AsTime()).
				Fix("if configuration management writes the file, give it the settings from {}", export)}
		}
		return nil
	}
	if n.isBeingPrepared() || n.onlyOpensOwnJMX(changes) {
		return nil
	}

	var files, keys []string
	for _, c := range changes {
		if c.Section == nodeconfig.EnvFile {
			files, keys = append(files, nodeconfig.EnvFile), append(keys, "CSM's line for "+c.Key+" must be at the end of "+nodeconfig.EnvFile)
		} else {
			files, keys = append(files, "cassandra.yaml"), append(keys, n.describeChange(c))
		}
	}
	c := fileWeakened.On(n.Name, "%s would weaken %s at its next start: %s", strings.Join(slices.Compact(files), " and "), n.id(),
		strings.Join(keys, ", "))
	c.Affected, c.Parts = len(changes), strings.Join(keys, "\n")

	switch why := n.whyNoRepair(); {
	case n.Facts.GetDoors().GetFollowsManifest():
		c = n.withPatchRemedy(c)
	case guard.GetContested() && why == "":
		c = c.Fix("another program keeps undoing the repairs; give it the settings from {}", export)
	case why != "":
		c = c.Fix("CSM cannot repair it ("+why+"); correct that, or write the settings from {}", export)
	default:
		c = c.Fix("{} writes them again, without a restart", "csm protection repair "+n.clusterID()).Via(health.RepairProtections)
	}
	return []health.Condition{c}
}

// onlyOpensOwnJMX reports whether the one weakness of the files is an option that CSM's line for JMX cannot undo. The port has its own
// condition, and a repair would not end it.
func (n Report) onlyOpensOwnJMX(changes []nodeconfig.KeyChange) bool {
	if len(changes) != 1 || changes[0].Section != nodeconfig.EnvFile || changes[0].Key != nodeconfig.JMXClosed {
		return false
	}

	runsOpen := n.lacks(nodeconfig.JMXClosed) && n.reported(nodeconfig.JMXClosed).GetObstacle() != ""
	wouldOpen := func(p port) bool { return p.Service == listener.JMX && p.file == nodeconfig.EnvFile }
	return runsOpen || slices.ContainsFunc(n.ports(), wouldOpen)
}

func (n Report) hasUnknownFile() bool { return n.Facts != nil && n.Facts.File == nil }

// isBeingPrepared reports whether a new node's agent has yet to learn the protections. Until then it cannot write them.
func (n Report) isBeingPrepared() bool {
	return !n.Running && n.Facts.GetProofs() != nil && n.Facts.GetGuard() == nil
}

// untested leaves out the nodes that are stopped, starting or unreachable. They have conditions of their own.
func (n Report) untested(required []string, now time.Time) []health.Condition {
	if !n.Connected || !n.Running {
		return nil
	}

	for _, r := range rules {
		if why := n.whyUntested(r.Name, now); why != "" && n.proof(r.Name) != nil && slices.Contains(required, r.Name) && !n.lacks(r.Needs) {
			return []health.Condition{protectionUntested.On(n.Name, "the protection %s is not tested; %s", r.Name, why).
				Fix("correct that, then run {}", "csm protection prove "+n.clusterID()).Via(health.ProveProtections)}
		}
	}
	return nil
}
