package cause

import "github.com/cassandra-security-manager/csm/controller/platform/health"

const (
	readItsLog    = "wait; if this lasts, read its log"
	exceptCommand = "{}; or continue without it: `csm rotation {verb} --system --except {except} --reason ...`"
)

// The state of a rotation of the system CA.
var (
	SystemFrozen       = define("system-frozen", "{detail}", "lift the freeze: `csm system unfreeze --reason ...`").via(health.Unfreeze)
	SystemPaused       = define("system-paused", "an operator has paused it", "`csm rotation resume --system --reason ...`")
	SystemCannotSign   = define("system-cannot-sign", "{detail}", "roll back and start again: `csm rotation rollback --system --reason ...`")
	SystemRotationRuns = define("system-rotation-runs", "the rotation {name} is under way",
		"wait until it ends, or roll it back: `csm rotation rollback --system --reason ...`")
	SystemAwaitsRetire = define("system-awaits-retire", "the old root stays trusted until you retire it",
		"`csm rotation retire --system --plan HASH --reason ...`")
)

// The identities of the system. Readers put the identity's name before these messages. The state of a root is "new" or "previous".
var (
	ControllerUnseen = define("controller-unseen", "is not yet confirmed by another controller",
		"wait a minute. If it is stopped, start it. If it is lost, remove it: `csm system remove {name} --reason ... --dry-run`")
	NotConnectedSince = define("not-connected-since", "has not shown its certificate since the rotation began",
		"wait a minute. If it is stopped, start it")
	LacksBothRoots     = define("lacks-both-roots", "does not trust both roots yet", readItsLog)
	LacksRoot          = define("lacks-root", "does not trust the {state} root yet", readItsLog)
	RenewsIdentity     = define("renews-identity", "is renewing its certificate, which another controller must then verify", readItsLog)
	IdentityNotRenewed = define("identity-not-renewed", "has no certificate from the {state} root yet", readItsLog)
	AdminNotRenewed    = define("admin-not-renewed", "has no certificate from the {state} root yet",
		"ask its holder to run `csm status`, or run `csm-controller admin add {name} --out FILE` on a controller")
	IdentityUnused     = define("identity-unused", "has not used the certificate from the {state} root yet", "ask {name} to run `csm status` with it")
	MayInstallOutgoing = define("may-install-outgoing", "was issued a certificate from the {state} root, and may still install it", readItsLog)
	TrustsOutgoing     = define("trusts-outgoing", "still trusts the {state} root", "wait until it has connected")

	WithoutAdmin = define("without-admin", "", exceptCommand)
	WithoutAgent = define("without-agent", "", exceptCommand+" (it comes back by `csm cluster join-command NODE --rejoin`)")
)
