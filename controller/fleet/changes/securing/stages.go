package securing

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// The stages of the goal Secure. Three more have the names of their protections.
const (
	StageCertificates = "certificates"
	StageReplication  = "replication"
	StageSuperuser    = "superuser"
	StageEncryption   = "encryption"
	StageLogins       = "logins"
	StagePermissions  = "permissions"
	StageAudit        = "audit"
	StageRetire       = "retire"
	StageEndpoints    = nodeconfig.Endpoints
	StageLocalLogins  = nodeconfig.LocalLogins
	StageQuorumLogins = "quorum-logins"
	StageOwnSuperuser = "csm-superuser"
	StageChosenAccess = "chosen-access"

	StageClientCertificates = nodeconfig.ClientCertificates
)

type settings = nodeconfig.Settings

// A stage is one result of securing a ring. Several stages may share a pass.
type stage struct {
	name, title string
	// back says how to undo the stage, unless a rollback does.
	back string
	// needs are the earlier stages without which this one is left out.
	needs []string
	// partOf is the stage that includes this one by default. A run stores the part only if the operator has chosen about it.
	partOf string

	// obstacle makes the stage optional: a run has it only in Spec.OptionalStages. It says why the ring cannot have the stage, or returns "".
	obstacle func(*draft) string
	// isDefault reports whether a run has an optional stage without --add. It must cut off no known user.
	isDefault func(*draft) bool
	// isRare leaves an optional stage out of the lists of a run that does not have it.
	isRare bool

	// concerns is nil if the stage is for all members. It returns the first level with the stage, or 0, and from is where that is stored.
	concerns func(*run, facts, *member) int
	from     func(*member) *int
	// isInPlace reports whether a ring that the stage does not concern has its result, and so must keep it.
	isInPlace func(*draft) bool
	// set returns s with the stage's settings at a level, and shownBy reports whether s has the result. Both are nil for a
	// result in system_auth.
	set     func(r *run, s settings, level int) settings
	shownBy func(s settings) bool
	// writesRoles is true if a controller must log in to the ring.
	writesRoles bool

	// protections are what the cluster must keep afterwards, and attempts what each node must refuse before the run is done.
	protections, attempts []string
	// warn adds to the plan what the operator should know about the stage.
	warn func(*draft, *advice)
}

// stages are in the order in which the plan shows them. Apply stores their names and settings, so a change needs a schema number.
var stages []stage

// The functions in the table read the table, so Go cannot initialize it directly.
func init() { stages = slices.Concat(basicStages(), accessStages(), optionalStages()) }

// basicStages are in every run, unless the operator skips them.
func basicStages() []stage {
	return []stage{{
		name:    StageCertificates,
		title:   "accept TLS with certificates that CSM renews",
		set:     func(r *run, s settings, level int) settings { return r.after(s, min(level, nodeconfig.Accept)) },
		shownBy: func(s settings) bool { return s == s.After(nodeconfig.Accept, false) },
		warn:    (*draft).warnOfCertificates,
	}, {
		name:        StageReplication,
		title:       "give system_auth up to three replicas in each data centre, and repair it",
		back:        "ALTER KEYSPACE system_auth",
		needs:       []string{StageCertificates}, // the controllers write roles only over TLS
		writesRoles: true,
		protections: []string{nodeconfig.RoleReplicas},
	}, {
		name:        StageSuperuser,
		title:       "create a new superuser",
		back:        "DROP ROLE, as another superuser",
		needs:       []string{StageCertificates},
		writesRoles: true,
	}, {
		name:        StageEncryption,
		title:       "require mutual TLS from nodes and clients",
		needs:       []string{StageCertificates},
		set:         (*run).withEncryption,
		shownBy:     isEncrypted,
		protections: []string{nodeconfig.InternodeTLS, nodeconfig.InternodeCertificates, nodeconfig.ClientTLS},
		attempts:    []string{nodeconfig.TryPlaintext},
		warn:        (*draft).warnOfEncryption,
	}, {
		name:        StageClientCertificates,
		title:       "require a certificate from each client",
		needs:       []string{StageEncryption},
		partOf:      StageEncryption,
		set:         inLastPass(func(s *settings) { s.Client.ClientAuth = "true" }),
		shownBy:     func(s settings) bool { return !s.Client.AcceptsPlaintext() && s.Client.ClientAuth == "true" },
		protections: []string{nodeconfig.ClientCertificates},
		attempts:    []string{nodeconfig.TryNoCertificate},
	}, {
		name:        StageLogins,
		title:       "require logins, and give CSM and its agents their own",
		needs:       []string{StageCertificates},
		set:         inLastPass(requireLogins),
		shownBy:     settings.HasLogins,
		writesRoles: true,
		protections: []string{nodeconfig.LoginsRequired},
		attempts:    []string{nodeconfig.TryNoLogin},
		warn:        (*draft).warnOfLogins,
	}, {
		name:        StagePermissions,
		title:       "check permissions; applications keep access to all keyspaces",
		needs:       []string{StageCertificates, StageLogins},
		set:         inLastPass(checkPermissions),
		shownBy:     func(s settings) bool { return s.Access.Known() && s.Access.Authorizer != nodeconfig.NoPermissions },
		writesRoles: true,
		protections: []string{nodeconfig.PermissionsChecked},
		warn:        (*draft).warnOfPermissions,
	}, {
		name:        StageAudit,
		title:       "log logins and changes of roles and schema",
		set:         inLastPass(func(s *settings) { s.Access.AuditLog = true }),
		shownBy:     func(s settings) bool { return s.Access.AuditLog },
		protections: []string{nodeconfig.AuditLogOn},
		warn:        (*draft).warnOfAudit,
	}, {
		name:        StageRetire,
		title:       "take login, rights and password from the role cassandra",
		back:        "ALTER ROLE cassandra, as the new superuser",
		needs:       []string{StageSuperuser, StageLogins},
		writesRoles: true,
		protections: []string{nodeconfig.NoDefaultPassword},
		attempts:    []string{nodeconfig.TryDefaultPassword},
		warn:        (*draft).warnOfRetirement,
	}}
}

// accessStages decide who can log in. They restart no node.
func accessStages() []stage {
	return []stage{{
		name:        StageOwnSuperuser,
		title:       "give CSM a superuser of its own, so that later work needs no password",
		back:        "DROP ROLE, as another superuser",
		needs:       []string{StageSuperuser, StageLogins},
		obstacle:    (*draft).whyNoAccessStage,
		isDefault:   (*draft).lacksOwnSuperuser,
		isRare:      true,
		writesRoles: true,
	}, {
		name:        StageChosenAccess,
		title:       "let in only the logins that you choose, each to its keyspaces by name",
		back:        "ALTER ROLE and GRANT, as a superuser",
		needs:       []string{StageLogins},
		obstacle:    (*draft).whyNoAccessStage,
		isDefault:   (*draft).lacksChosenAccess,
		isRare:      true,
		writesRoles: true,
		warn:        (*draft).warnOfChosenAccess,
	}}
}

// optionalStages change settings that not every ring can have, or needs.
func optionalStages() []stage {
	return []stage{{
		name:        nodeconfig.NodesOnly,
		title:       "let the internode port trust only a CA of this cluster's nodes",
		needs:       []string{StageEncryption},
		obstacle:    (*draft).whyNoPeerCA,
		isDefault:   func(*draft) bool { return true }, // the port has no login, so this is worth three restarts
		set:         (*run).withPeerCA,
		shownBy:     func(s settings) bool { return s.Internode.Peers == nodeconfig.OnlyPeerCA },
		protections: []string{nodeconfig.NodesOnly},
		warn:        (*draft).warnOfPeerCA,
	}, {
		name:      StageEndpoints,
		title:     "compare each node's address with its certificate",
		needs:     []string{StageEncryption},
		obstacle:  (*draft).whyNoEndpoints,
		isDefault: (*draft).endpointsAreFree,
		set: func(r *run, s settings, level int) settings {
			s.Internode.VerifyEndpoints = s.Internode.VerifyEndpoints || r.hasFinalStores(level)
			return s
		},
		shownBy:     func(s settings) bool { return s.Internode.VerifyEndpoints },
		protections: []string{nodeconfig.Endpoints},
		warn:        (*draft).warnOfNewAddresses,
	}, {
		name:        nodeconfig.JMXLogin,
		title:       "make JMX ask for a login, and give one to the agents and to the tools' files",
		needs:       []string{StageLogins},
		obstacle:    (*draft).whyNoJMXLogin,
		isDefault:   func(*draft) bool { return false }, // each call of nodetool then needs the login
		isRare:      true,
		set:         inLastPass(func(s *settings) { s.JVM.JMXLogin = true }),
		shownBy:     func(s settings) bool { return s.JVM.JMXLogin },
		protections: []string{nodeconfig.JMXLogin},
		warn:        (*draft).warnOfJMXLogin,
	}, {
		name:        nodeconfig.JMXClosed,
		title:       "keep JMX local, unless it asks for a login",
		obstacle:    func(d *draft) string { return d.cluster.Obstacle(nodeconfig.JMXClosed) },
		isDefault:   (*draft).closingJMXIsFree,
		set:         inLastPass(func(s *settings) { s.JVM.GuardJMX = true }),
		shownBy:     func(s settings) bool { return s.JVM.GuardJMX },
		protections: []string{nodeconfig.JMXClosed},
		warn:        (*draft).warnOfJMX,
	}, {
		name:        nodeconfig.PostQuantum,
		title:       "prefer the key exchange X25519MLKEM768 on both ports",
		needs:       []string{StageEncryption},
		obstacle:    func(d *draft) string { return d.cluster.Obstacle(nodeconfig.PostQuantum) },
		isDefault:   (*draft).hasLastPass,
		set:         inLastPass(func(s *settings) { s.JVM.PostQuantum = true }),
		shownBy:     func(s settings) bool { return s.JVM.PostQuantum },
		protections: []string{nodeconfig.PostQuantum},
	}, {
		name:      StageLocalLogins,
		title:     "keep logins working while one of two nodes is down",
		obstacle:  (*draft).whyNoLocalLogins,
		isDefault: (*draft).localLoginsAreFree,
		isRare:    true,
		concerns:  (*run).localLoginsFrom,
		from:      func(m *member) *int { return &m.LocalLoginsFrom },
		isInPlace: (*draft).hasLocalLogins,
		set: func(_ *run, s settings, _ int) settings {
			s.AuthReads = authreads.OneReplica
			return s
		},
		protections: []string{nodeconfig.LocalLogins},
	}, {
		name:      StageQuorumLogins,
		title:     "read roles at a quorum again, where a data centre has outgrown two nodes",
		obstacle:  (*draft).whyNoQuorumLogins,
		isDefault: (*draft).hadLocalLogins,
		isRare:    true,
		concerns:  (*run).quorumLoginsFrom,
		from:      func(m *member) *int { return &m.QuorumLoginsFrom },
		isInPlace: func(*draft) bool { return false }, // the default level needs no protection
		set: func(_ *run, s settings, _ int) settings {
			s.AuthReads = authreads.Default
			return s
		},
	}, {
		name:      nodeconfig.RestorePort,
		title:     "set ssl_storage_port to the internode port, for Medusa's restore by sstableloader",
		obstacle:  (*draft).whyNoRestorePort,
		isDefault: func(d *draft) bool { return d.hasMedusa() && d.hasLastPass() },
		isRare:    true,
		concerns:  (*run).restorePortFrom,
		from:      func(m *member) *int { return &m.RestorePortFrom },
		isInPlace: (*draft).hasRestorePort,
		set: func(r *run, s settings, _ int) settings {
			s.SSLStoragePort = r.Secure.StoragePort
			return s
		},
		protections: []string{nodeconfig.RestorePort},
	}}
}

// inLastPass is for all that can cut off a client, so that each application changes once.
func inLastPass(change func(*settings)) func(*run, settings, int) settings {
	return func(_ *run, s settings, level int) settings {
		if level >= nodeconfig.Require {
			change(&s)
		}
		return s
	}
}

func requireLogins(s *settings) {
	if !s.HasLogins() {
		s.Authenticator = nodeconfig.Passwords
	}
}

func checkPermissions(s *settings) {
	if s.Access.Authorizer == nodeconfig.NoPermissions {
		s.Access.Authorizer = nodeconfig.Permissions
	}
}

// withEncryption spares a single node the pass that only encrypts links.
func (r *run) withEncryption(s settings, level int) settings {
	if r.Secure.Alone && level == nodeconfig.Encrypt {
		return s
	}
	return r.after(s, level)
}

// after is Settings.After, unless the run leaves out client certificates. A port that still accepts plaintext then stops asking for
// them: that has refused no client, and would keep a client without one from moving to TLS.
func (r *run) after(s settings, level int) settings {
	next := s.After(level, false)
	if level == 0 || !r.Secure.skips(StageClientCertificates) {
		return next
	}

	next.Client.ClientAuth = s.Client.ClientAuth
	if s.Client.AcceptsPlaintext() && !strings.HasPrefix(s.Authenticator, "MutualTls") {
		next.Client.ClientAuth = "false"
	}
	return next
}

func isEncrypted(s settings) bool {
	final := s.After(nodeconfig.Require, false)
	final.Client.ClientAuth = s.Client.ClientAuth
	return s == final
}

func (d *draft) warnOfEncryption(a *advice) {
	if d.Secure.skips(StageClientCertificates) && d.Secure.skips(StageLogins) {
		a.warn("without logins and without client certificates, anyone who reaches the CQL port can read and change all data")
	}
	d.warnOfLoaders(a)
}

// hasFinalStores is true from the first pass on, unless links already depend on the nodes' certificates.
func (r *run) hasFinalStores(level int) bool {
	return level >= nodeconfig.Require || level >= nodeconfig.Accept && !r.Secure.Stepwise
}

// withPeerCA gives a ring without TLS the peer CA with its first stores. Any other takes one step towards it in each pass.
func (r *run) withPeerCA(s settings, level int) settings {
	if r.hasFinalStores(level) {
		s.Internode.Peers = nodeconfig.OnlyPeerCA
	} else if !r.Secure.Alone {
		s.Internode.Peers = max(s.Internode.Peers, nodeconfig.PeerTrust(level))
	}
	return s
}
