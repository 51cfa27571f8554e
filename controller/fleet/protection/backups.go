package protection

import (
	"cmp"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

var backupsLockedOut = health.Define(health.Kind{Type: "backups-locked-out", Scope: health.Node, Severity: health.Error, Advice: true,
	Check: health.CheckCassandra, Doc: "Medusa lacks the TLS settings or the login to JMX that its secured node demands."})

// lockedOutBackups reports only what medusa.ini plainly lacks, because Medusa also works with a certificate and a role of the operator's.
func (n Report) lockedOutBackups(required []string) []health.Condition {
	medusa := n.Facts.GetDoors().GetMedusa()
	if !medusa.GetIsRead() {
		return nil
	}

	const edit = "; then unpack the file on the node, and run its `run.sh --edit /etc/medusa/medusa.ini`. If you do not use Medusa, remove medusa.ini"
	lacksTLS := slices.Contains(required, nodeconfig.ClientTLS) && !medusa.HasTls
	lacksJMXLogin := slices.Contains(required, nodeconfig.JMXLogin) && !medusa.HasJmxLogin

	cause := ""
	if medusa.Problem != "" {
		cause = " (" + medusa.Problem + ")"
	}

	switch id := n.clusterID(); {
	case medusa.AgentServes && (lacksTLS || lacksJMXLogin):
		return []health.Condition{backupsLockedOut.On(n.Name, "Medusa on %s makes no backups until its agent has set it up: %s", n.id(),
			cmp.Or(medusa.Problem, "that takes a minute")).Fix("if the cluster lacks the role medusa, run {}", "csm cluster secure "+id).
			Via(health.SecureCluster)}
	case lacksTLS:
		return []health.Condition{backupsLockedOut.On(n.Name, "Medusa on %s has no TLS settings, so its backups fail%s", n.id(), cause).
			Fix("run {}"+edit, "csm cluster secure "+id+" --app medusa").Via(health.SecureCluster)}
	case lacksJMXLogin:
		return []health.Condition{backupsLockedOut.On(n.Name, "Medusa on %s has no login to JMX, so its backups are empty%s", n.id(), cause).
			Fix("run {}"+edit, "csm bundle renew "+id+"-medusa --jmx")}
	}
	return nil
}
