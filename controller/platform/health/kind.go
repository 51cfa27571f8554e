package health

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Kind declares a kind of problem. Every view reads from it how to treat the conditions of that kind.
type Kind struct {
	// Type is a kebab-case word. It must never change, because rules, silences and the IDs of alerts depend on it.
	Type string
	// Doc is one sentence for the reference page.
	Doc   string
	Scope Scope
	// Severity is that of a new condition, and Worst the limit of Condition.As. Only an error pages.
	// Worst defaults to Severity.
	Severity, Worst string
	// Check is the part of `csm check` that reports it.
	Check string
	// Runbook names a page in docs/runbooks. It is empty if the remedy is enough.
	Runbook string

	// Advice means that CSM itself works. At no severity does it change the exit code of `csm status`.
	Advice bool
	// Exposes means that a condition above Info names a credential that still opens a cluster, and should not. Its resource is
	// the cluster or a part of it. The verdict on that cluster is then "at risk", and quotes the message.
	Exposes bool
	// WaitsFor is set if work waits until a person acts. It is the permission that this person needs.
	WaitsFor string
	// Causes holds the kinds that follow from this one on the same resource. See Fold.
	Causes []*Kind
	// Outage means that a part does not run. The doctor lists it before other warnings.
	Outage bool
	// StopsRenewal makes a node's condition an error once a renewal is overdue.
	StopsRenewal bool
	// NeedsCassandra means that it follows from a cluster in which every node is stopped.
	NeedsCassandra bool
	// During holds the steps of a run that cause it on purpose. It is no problem while they last. See Steps.
	During Step
	// OfRecords means that it concerns the ledger or the archive, so the review after a restore lists it.
	OfRecords bool

	Alerting Alerting
	// Urgent means that its alert does not wait to see whether the problem lasts.
	Urgent bool
	// AlertType is the type of its alerts. It defaults to Type.
	AlertType string
	Observer  Observer
}

// Scope says what the resource of a condition belongs to.
type Scope string

// The scopes. Anywhere is for resources that exist both in the system and in tenants, such as CAs and channels.
const (
	System     Scope = "system"
	Controller Scope = "controller"
	Tenant     Scope = "tenant"
	Cluster    Scope = "cluster"
	Node       Scope = "node"
	Anywhere   Scope = "system or tenant"
)

// The parts of `csm check`. CheckControllers covers the controllers and all work that they do.
const (
	CheckQuorum      = "quorum"
	CheckControllers = "controllers"
	CheckExpiry      = "expiry"
	CheckAgents      = "agents"
	CheckCassandra   = "cassandra"
	CheckFreeze      = "freeze"
	CheckAddresses   = "addresses"
	CheckRules       = "rules"
	// CheckSafety came after the exit codes were released, so it changes only that of `csm check safety`.
	CheckSafety = "safety"
)

// Checks lists the parts of `csm check`, the most urgent first.
var Checks = []string{CheckQuorum, CheckControllers, CheckExpiry, CheckAgents, CheckCassandra, CheckFreeze, CheckAddresses, CheckRules,
	CheckSafety}

// Alerting says how a condition becomes an alert.
type Alerting int

const (
	// BySeverity makes a warning a medium alert, and an error a high one.
	BySeverity Alerting = iota
	// AdvanceNotice is like BySeverity, but information also reaches a channel with default rules, once.
	AdvanceNotice
	// ByThreshold leaves the alert to the thresholds of expiry. It can become critical.
	ByThreshold
	// WithoutLeader lets each controller send a critical alert by itself.
	WithoutLeader
	// Never is for what another alert or an audit event announces.
	Never
)

// Observer says which controller can see a condition.
type Observer int

const (
	// Owner is the controller that the resource belongs to. If there is none, every controller sees the condition.
	Owner Observer = iota
	// Peers see the condition of a controller even while it does not answer.
	Peers
	// Witness is whichever controller met the problem, so all are asked.
	Witness
)

// kinds is written only while packages are initialised.
var kinds = map[string]*Kind{}

// Define declares a kind. Call it for a package-level variable. It panics if the kind is incomplete or its type is taken.
func Define(k Kind) *Kind {
	k.Worst, k.AlertType = cmp.Or(k.Worst, k.Severity), cmp.Or(k.AlertType, k.Type)
	if err := k.validate(); err != nil {
		panic(fmt.Sprintf("health: kind %q: %v", k.Type, err))
	}

	kinds[k.Type] = &k
	return &k
}

func (k *Kind) validate() error {
	switch {
	case k.Type == "" || k.Doc == "" || k.Scope == "":
		return errors.New("it needs a Type, a Doc and a Scope")
	case kinds[k.Type] != nil:
		return errors.New("it is declared twice")
	case !slices.Contains(Checks, k.Check):
		return fmt.Errorf("its Check must be one of %v", Checks)
	case rank(k.Severity) < 0 || rank(k.Worst) < rank(k.Severity):
		return errors.New("it needs a Severity, and Worst must not be below it")
	case k.StopsRenewal && k.Worst != Error:
		return errors.New("it stops renewal, so Worst must be Error")
	}
	return nil
}

// Kinds returns the kinds that this program declares, sorted by type.
func Kinds() []*Kind {
	return slices.SortedFunc(maps.Values(kinds), func(a, b *Kind) int { return cmp.Compare(a.Type, b.Type) })
}

// Declared reports whether this program declares a type.
func Declared(conditionType string) bool { return kinds[conditionType] != nil }

// KindOf returns the kind of a type. A newer agent or controller may report an undeclared type. Its kind restricts nothing.
func KindOf(conditionType string) *Kind {
	if k := kinds[conditionType]; k != nil {
		return k
	}
	return &Kind{Type: conditionType, AlertType: conditionType, Scope: Anywhere, Severity: Warning, Worst: Error,
		Check: CheckControllers}
}

// OfSystem reports whether conditions of this kind never belong to a tenant.
func (k *Kind) OfSystem() bool { return k.Scope == System || k.Scope == Controller }

// HasOwnAlerts reports whether its alerts come from another source than its conditions. Only those can be critical.
func (k *Kind) HasOwnAlerts() bool { return k.Alerting == ByThreshold || k.Alerting == WithoutLeader }

// On returns a condition of this kind on the resource with that full name.
func (k *Kind) On(name, format string, args ...any) Condition {
	return Condition{Type: k.Type, Severity: k.Severity, Advice: k.Advice, During: k.During, Resource: name,
		Message: fmt.Sprintf(format, args...)}
}
