package fleetdb

import (
	"bytes"
	"encoding/hex"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// enumWord converts a protobuf enum name to the form that users see: MODE_MANAGE becomes "manage".
func enumWord(name, prefix string) string {
	w := strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(name, prefix)), "_", "-")
	if w == "unspecified" {
		return ""
	}
	return w
}

// ModeName returns the word that users see for a mode.
func ModeName(m agentv1.Mode) string { return enumWord(m.String(), "MODE_") }

// FormatName returns the word that users see for a store format.
func FormatName(f agentv1.StoreFormat) string { return enumWord(f.String(), "STORE_FORMAT_") }

// StateName returns the word that users see for an install state.
func StateName(s agentv1.InstallState) string {
	if w := enumWord(s.String(), "INSTALL_STATE_"); w != "" {
		return w
	}
	return "unknown"
}

// PortName returns the word that users see for a kind of port.
func PortName(k agentv1.PortKind) string { return enumWord(k.String(), "PORT_KIND_") }

// KindName returns the word that users see for a kind of move.
func KindName(k agentv1.MoveKind) string { return enumWord(k.String(), "MOVE_KIND_") }

// OutcomeName returns the word that users see for an outcome.
func OutcomeName(o agentv1.MoveOutcome) string { return enumWord(o.String(), "MOVE_OUTCOME_") }

// VerdictName returns the word that users see for the verdict of a proof.
func VerdictName(v agentv1.Verdict) string {
	if w := enumWord(v.String(), "VERDICT_"); w != "" {
		return w
	}
	return "pending"
}

// UnixMillis returns a timestamp as the state stores it, or 0 for nil.
func UnixMillis(t *timestamppb.Timestamp) int64 {
	if t == nil {
		return 0
	}
	return t.AsTime().UnixMilli()
}

// Contains reports whether all has an element equal to one.
func Contains(all [][]byte, one []byte) bool {
	for _, x := range all {
		if bytes.Equal(x, one) {
			return true
		}
	}
	return false
}

// HexText returns b in hex.
func HexText(b []byte) string { return hex.EncodeToString(b) }
