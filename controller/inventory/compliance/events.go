package compliance

import "github.com/cassandra-security-manager/csm/controller/platform/events"

var (
	eventProfileSet    = events.Type{Name: "compliance-profile.set", Doc: "A tenant's own compliance profile was created or replaced."}
	eventProfileDelete = events.Type{Name: "compliance-profile.delete", Severity: events.Low,
		Doc: "A tenant's own compliance profile was deleted."}
	eventSettings = events.Type{Name: "compliance-settings.set", Severity: events.Low, Security: true,
		Doc: "The enforced profiles or the automatic remedies changed."}
	eventOpen = events.Type{Name: "finding.open", Severity: events.Medium,
		Doc: "An assessment found that a rule is not met. The severity is the level of the risk."}
	eventResolve = events.Type{Name: "finding.resolve", Doc: "The subject of a finding now meets the rule, or no longer exists."}
	eventAssign  = events.Type{Name: "finding.assign", Doc: "The owner of a finding changed."}
	eventAccept  = events.Type{Name: "finding.accept", Severity: events.Medium, Security: true,
		Doc: "An exception for a finding was granted or withdrawn."}
	eventClose = events.Type{Name: "finding.close", Severity: events.Medium, Security: true,
		Doc: "A person closed a finding whose subject is no longer observed."}
	eventAttest = events.Type{Name: "control.attest", Severity: events.Medium, Security: true,
		Doc: "The manual part of a compliance control was attested, or its attestation was withdrawn."}
	eventReopen   = events.Type{Name: "finding.reopen", Severity: events.Medium, Doc: "The exception of a finding expired."}
	eventStart    = events.Type{Name: "remediation.start", Severity: events.Low, Doc: "The remedy of a finding started."}
	eventComplete = events.Type{Name: "remediation.complete", Doc: "A remedy succeeded."}
	eventFail     = events.Type{Name: "remediation.fail", Severity: events.High, Doc: "A remedy failed, so automatic remediation stopped."}
	eventResume   = events.Type{Name: "remediation.resume", Severity: events.Low, Doc: "Automatic remediation resumed after a failure."}
)

// Events lists the types of events that this package records.
var Events = []events.Type{eventProfileSet, eventProfileDelete, eventSettings, eventOpen, eventResolve, eventAssign, eventAccept,
	eventClose, eventAttest, eventReopen, eventStart, eventComplete, eventFail, eventResume}
