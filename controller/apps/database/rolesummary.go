package database

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/systemauth"
)

// summaryTimeout keeps one slow cluster from holding up an assessment.
const summaryTimeout = 5 * time.Second

// SummarizeRoles reads a cluster's roles now. The grants of CSM's own role do not count, because it must hold what it passes on.
func (s *Service) SummarizeRoles(ctx context.Context, cluster string) (systemauth.Summary, error) {
	ctx, cancel := context.WithTimeout(ctx, summaryTimeout)
	defer cancel()

	actual, err := s.ReadRing(ctx, cluster)
	if err != nil {
		return systemauth.Summary{}, err
	}

	all, grants := map[string]systemauth.Role{}, map[string][]string{}
	for name, r := range actual.Roles {
		all[name] = systemauth.Role{Login: r.Login, Superuser: r.Superuser, PasswordHash: r.PasswordHash, MemberOf: r.MemberOf}
		if name != actual.Manager {
			grants[name] = actual.Permissions[name]["data"]
		}
	}
	return systemauth.Summarize(all, grants), nil
}
