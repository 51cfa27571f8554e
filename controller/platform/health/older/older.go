// Package older reads what the programs of 1.2.0 say only in text: in an answer, in a report, or in a stored record.
//
// The texts here are those of released programs, so they never change. New code sends a code or a field instead.
package older

import (
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// CutCode returns the code of a text in the form "code: sentence". Agents report the detail of a move in this form, and
// /readyz names its failed check in it. A text without a sentence is returned whole.
func CutCode(text string) (code string, hasSentence bool) {
	code, _, hasSentence = strings.Cut(text, ": ")
	return code, hasSentence
}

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

// KeepsDailyAuditFiles reports whether an agent's finding audit-retention describes the retention that CSM gives. Agents of 1.2.0 send
// the field for that only if they can read cassandra.yaml.
func KeepsDailyAuditFiles(message string) bool { return message == nodeconfig.DailyRetention }
