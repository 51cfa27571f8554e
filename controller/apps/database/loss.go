package database

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// describeLosses returns one line for each login that loses access.
func describeLosses(losses []roles.Loss, recorded []Role) (lines []string) {
	holders := map[string]string{}
	for _, r := range recorded {
		if r.Source == FromBundle {
			holders[r.Name] = " of the bundle " + resource.Last(r.Holder)
		}
	}
	for _, l := range losses {
		lines = append(lines, fmt.Sprintf("the login %q%s loses %s", l.Login, holders[l.Login], strings.Join(few.Items(l.What, shownItems), "; ")))
		if len(l.Kept) > 0 {
			lines[len(lines)-1] += ". As their creator, it keeps " + strings.Join(few.Items(l.Kept, shownItems), "; ")
		}
	}
	return lines
}

// lossesWithin bounds how long a confirmation waits for the ring.
const lossesWithin = 5 * time.Second

// Losses names the logins that lose access if edit changes a role, or if the role ends where edit is nil. A ring that
// cannot be read is no error, because it must not stop a revocation.
func (s *Service) Losses(ctx context.Context, cluster, role string, edit func(*roles.Spec)) ([]string, error) {
	changed, err := s.OwnedRole(ctx, RoleName(cluster, role))
	if fault.Is(err, fault.NotFound) || err == nil && !changed.Live() {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	recorded, err := s.Roles(ctx, cluster)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, lossesWithin)
	defer cancel()
	actual, err := s.ReadRing(ctx, cluster)
	if err != nil {
		var members []roles.Loss
		for _, r := range recorded {
			if r.Live() && r.Login && slices.Contains(r.MemberOf, role) {
				members = append(members, roles.Loss{Login: r.Name, What: []string{"what the role loses"}})
			}
		}
		return append(describeLosses(members, recorded), "CSM cannot read the ring now, so other logins that lose access are unknown"), nil
	}
	if edit == nil {
		return describeLosses(roles.Diff(actual, nil, []string{role}).Losses(), recorded), nil
	}
	want := changed.desired
	edit(&want.Spec)
	want.Check(&config.Problems{}, "role") // for the normal form; the request itself reports problems
	if actual.HasSuperuser {
		want.Narrowed = actual.NarrowedKeyspaces(changed.Spec, want.Spec)
	}
	return describeLosses(roles.Diff(actual, []roles.Role{want}, nil).Losses(), recorded), nil
}
