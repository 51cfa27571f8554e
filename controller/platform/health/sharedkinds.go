package health

// Several layers detect these kinds, or word their own remedies by them.
var (
	LeafExpires = Define(Kind{Type: "leaf-expires", Scope: Node, Severity: Warning,
		Worst: Error, Check: CheckExpiry, Runbook: "certificate-expired", Alerting: ByThreshold,
		AlertType: "node-certificate-expires",
		Doc:       "A node's certificate expires within 21 days. It is an error within 7 days."})
	AuthorityExpires = Define(Kind{Type: "authority-expires", Scope: Anywhere,
		Severity: Info, Worst: Error, Check: CheckExpiry, Runbook: "ca-expired",
		Alerting: AdvanceNotice, Doc: "A CA expires and has no successor. The severity rises as the date nears."})
	NoQuorum = Define(Kind{Type: "no-quorum", Scope: System, Severity: Error,
		Check: CheckQuorum, Runbook: "no-quorum", Alerting: WithoutLeader,
		Doc: "A controller reaches no quorum, so it issues and changes nothing. The others may still have one."})
)
