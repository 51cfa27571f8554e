package database

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var revokedLoginWorks = health.Define(health.Kind{Type: "revoked-login-works", Scope: health.Cluster, Severity: health.Warning,
	Advice: true, Exposes: true, Check: health.CheckSafety, Doc: "An access review has revoked a login that only a superuser can drop."})

// findUndropped goes by the latest decision about each role that CSM does not own.
func (s *Service) findUndropped(ctx context.Context, cluster string, seen Reading) ([]string, error) {
	revoked, err := state.Select(ctx, s.Store, state.Text, `SELECT role FROM (SELECT role, decision, login, max(decide_ms)
		FROM access_review_items WHERE review IN (SELECT name FROM access_reviews WHERE cluster = ?) AND decision <> '' GROUP BY role)
		WHERE decision = 'revoke' AND login ->> 'source' = 'foreign' ORDER BY role`, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the decisions of access reviews: %w", err)
	}

	revoked = slices.DeleteFunc(revoked, func(name string) bool {
		role, exists := seen.Ring.Roles[name]
		canAct := role.Login || seen.Sessions[name] > 0
		return !exists || !canAct || seen.Ring.Owns(name)
	})
	return revoked[:min(len(revoked), maxUnknown)], nil
}

// undroppedCondition has no message if there is no such login.
func (c Connection) undroppedCondition() health.Condition {
	if len(c.Status.Undropped) == 0 {
		return health.Condition{}
	}
	return revokedLoginWorks.On(Name(c.Cluster), "logins that an access review has revoked still work: %s", firstQuoted(c.Status.Undropped)).
		Fix("run DROP ROLE for each in {}", "csm db shell -c "+resource.Last(c.Cluster)).Via(health.OpenDatabase)
}

func firstQuoted(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = fmt.Sprintf("%.128q", name)
	}
	return firstFew(quoted)
}
