package alert

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Types returns the types of alerts that rules and silences can name.
func Types() (all []string) {
	for _, k := range health.Kinds() {
		if k.AlertType == k.Type {
			all = append(all, k.Type)
		}
	}
	return all
}

// CanonicalType returns the type of the alert that announces a type of condition.
func CanonicalType(kind string) string { return health.KindOf(kind).AlertType }

// CheckType refuses an unknown type of alerts. An open alert makes its type known, because a newer agent may report new ones.
func CheckType(ctx context.Context, store state.Viewer, kind string) error {
	if health.Declared(kind) {
		return nil
	}
	open, err := List(ctx, store, "")
	if err != nil || slices.ContainsFunc(open, func(a Alert) bool { return a.Type == kind }) {
		return err
	}
	unknown := fault.New(fault.Invalid, "bad-alert-type", "there are no alerts of type %.80q", kind)
	if near := config.Nearest(clip.Bytes(kind, 80), Types()); near != "" {
		unknown.Message += "; did you mean " + near + "?"
	}
	return unknown.Do("write it as `csm notify alerts` shows it; docs/reference/conditions.md lists the types")
}
