package readiness

import (
	"fmt"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// jmx reports a JMX port that other hosts can read or use, and what a change of the node's stores does to it.
func (j *judge) jmx() {
	x := j.node.Instance.GetJmx()
	if x == nil || !x.Seen {
		j.unseen("JMX", "the command line of the running Cassandra cannot be seen by the agent",
			"start Cassandra; run the agent as its user, or let it reach JMX")
		return
	}
	where := fmt.Sprintf("port %d", x.Port)
	j.jmxStores(x, where)
	if !x.Remote {
		return // a local user has other ways in
	}
	if !x.Authenticated && !(x.Tls && x.ClientAuth) {
		j.add(Concern{Severity: Error, Code: "jmx-open", Message: "anyone who reaches the JMX port commands the node", Evidence: where,
			Remedy: "set LOCAL_JMX=yes or com.sun.management.jmxremote.authenticate=true in cassandra-env.sh (6.0: remote: " +
				"false or authenticate: true in jmx_server_options)"})
	}
	switch {
	case !x.Tls:
		j.add(Concern{Severity: Error, Code: "jmx-plaintext", Evidence: where,
			Message: "remote JMX is not encrypted: passwords cross the network in clear",
			Remedy: "in cassandra-env.sh set com.sun.management.jmxremote.ssl=true, or LOCAL_JMX=yes without TLS; " +
				"in jmx_server_options (6.0) enable jmx_encryption_options, or set remote: false"})
	case x.KeystoreOf == "":
		j.add(Concern{Severity: Warning, Code: "jmx-not-reloaded", Evidence: where,
			Message: "the certificate of JMX is read once: a renewed one needs a restart of Cassandra",
			Remedy:  "plan it with the next rolling restart, or keep JMX on loopback"})
	}
}

// jmxStores reports JMX over TLS with the node's own stores. The JVM reads them once, and `nodetool reloadssl` does not
// reach them. nodetool is a new JVM each time, so it uses the new files at once.
func (j *judge) jmxStores(x *agentv1.JMXFacts, where string) {
	const separate = "; or give JMX and nodetool stores of their own"
	if x.KeystoreOf != "" {
		j.add(Concern{Severity: Warning, Code: "jmx-node-keystore", Store: x.KeystoreOf, Evidence: where,
			Message: "JMX serves the node's keystore and reads it only at start: nodetool fails when that certificate expires " +
				"or its CA is no longer trusted",
			Remedy: "add the cluster's CA to the truststores of JMX and its clients; " +
				"restart Cassandra before its JMX certificate expires and before `csm rotation retire`" + separate})
	}
	if x.TruststoreOf == "" {
		return
	}
	f := Concern{Severity: Warning, Code: "jmx-node-truststore", Store: x.TruststoreOf, Evidence: where,
		Message: "JMX reads the node's truststore only at start, so it refuses nodetool with a certificate of a CA that was added later",
		Remedy: "a rotation to another root halts at the first node: restart Cassandra on one node at a time, " +
			"then run `csm rotation resume --reason ...`" + separate}
	for _, s := range j.node.Stores {
		foreign := s.State == agentv1.InstallState_INSTALL_STATE_FOREIGN
		if !foreign || s.Store != x.KeystoreOf || s.Store != x.TruststoreOf {
			continue
		}
		if s.Generation > 0 && !x.TruststoreChanged {
			return // Cassandra has started with our CA in its truststore
		}
		f.Severity, f.Code = Blocker, "jmx-restart-needed"
		f.Message = "JMX reads the node's truststore only at start, so it would refuse nodetool with the new certificate " +
			"and the take-over would halt"
		f.Remedy = "restart Cassandra on one node at a time, after `csm cluster onboard` and before the take-over" + separate
	}
	j.add(f)
}
