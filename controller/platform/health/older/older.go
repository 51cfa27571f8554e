// Package older reads what released controllers and agents say only in text: in an answer that lacks the field, in a report, or
// in a stored record.
//
// The texts here are those of released programs, so they never change. New code sends a code or a field instead.
package older

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// Problem is what a sentence in the problems of a status means.
type Problem struct {
	Severity, Message, Remedy, Runbook string
	// FreezeScope is set if certificates expire under a freeze.
	FreezeScope string
	// Pending means that a controller waits for approval.
	Pending bool
}

// ParseProblem classifies one sentence of a status.
func ParseProblem(text string) Problem {
	p := Problem{Severity: health.Warning}
	p.Message, p.Remedy, _ = strings.Cut(text, ": ")

	switch _, frozen, underFreeze := strings.Cut(text, " under the freeze of "); {
	case underFreeze:
		p.FreezeScope, _, _ = strings.Cut(frozen, ",")
		p.Message, p.Remedy, p.Runbook = text, "", "frozen-too-long"
	case strings.Contains(text, "the clock of "):
		p.Runbook = "clock-wrong"
	case strings.Contains(text, "the disk of "):
		p.Severity, p.Runbook = health.Error, "disk-full"
	case strings.Contains(text, "waits for approval"):
		p = Problem{Severity: health.Info, Message: text, Remedy: "csm system controllers -o wide", Pending: true}
	default:
		p.Runbook = "controller-lost"
	}
	return p
}

// Runbook returns the runbook of a type that controllers without a diagnosis route report. csm does not link their declarations.
func Runbook(conditionType string) string { return runbooks[conditionType] }

var runbooks = map[string]string{
	"backup-old": "backup-old", "no-backup": "backup-old", "controller-moved": "controller-moved",
	"copied-state": "identity-conflict", "crl-late": "revocation-late", "ocsp-late": "revocation-late",
	"drill-failed": "drill-failed", "drill-overdue": "drill-failed", "drill-slower": "drill-failed",
}

// IsAboutInternode reports whether the message of the finding no-client-auth concerns the internode port.
func IsAboutInternode(message string) bool {
	return strings.Contains(message, "server_encryption_options")
}

// ExemptsInternode reports whether the unprovable ports of a plan's member include the internode port.
func ExemptsInternode(unprovable []string) bool {
	return slices.ContainsFunc(unprovable, func(text string) bool { return strings.HasPrefix(text, "internode") })
}

// RefusesParameter reports whether the message of a bad request names a query parameter.
func RefusesParameter(message, parameter string) bool {
	return strings.Contains(message, "query."+parameter)
}

// OmitsUsages recognizes the plan for a certificate that release 18a3b283 stored with an approval.
func OmitsUsages(effects []string) bool {
	return !slices.ContainsFunc(effects, func(effect string) bool { return strings.HasPrefix(effect, "usages: ") })
}

// CutCode returns the code of a text in the form "code: sentence". Agents report the detail of a move in this form, and
// /readyz names its failed check in it. A text without a sentence is returned whole.
func CutCode(text string) (code string, hasSentence bool) {
	code, _, hasSentence = strings.Cut(text, ": ")
	return code, hasSentence
}

// LacksReplicas reports whether the error of an agent's range read is Cassandra's Unavailable.
func LacksReplicas(probeError string) bool { return strings.HasPrefix(probeError, "unavailable") }

// The record of a backup has one text for all its problems. Controllers of all releases write and read these markers in it.
const (
	// BackupLost starts the problem of a backup whose file is missing or damaged.
	BackupLost = "its file "
	// BackupEarlier precedes the problem that the backup had before its file was lost.
	BackupEarlier = "; before that: "
	// BackupUnverified starts the problem of a backup that failed its verification.
	BackupUnverified = "not verified: "
)

// BackupProblem is what the stored problem of a backup means.
type BackupProblem struct {
	Lost, Unverified bool
	// Earlier applies again when a lost file returns.
	Earlier string
}

// ParseBackupProblem reads the markers in the stored problem of a backup.
func ParseBackupProblem(text string) BackupProblem {
	_, earlier, _ := strings.Cut(text, BackupEarlier)
	return BackupProblem{Lost: strings.HasPrefix(text, BackupLost), Unverified: strings.HasPrefix(text, BackupUnverified), Earlier: earlier}
}

// KeepsDailyAuditFiles reports whether an agent's finding audit-retention describes the retention that CSM gives. Released agents send
// no field for that.
func KeepsDailyAuditFiles(message string) bool { return message == tlschange.DailyRetention }
