package database

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
)

// Export returns a roles file that needs no statement on a cluster's ring, and a note on each role that it leaves out.
// The file includes the roles that are declared now, so applying it drops none.
func (s *Service) Export(ctx context.Context, cluster string) (*roles.File, []string, error) {
	r, err := s.open(ctx, cluster)
	if err != nil {
		return nil, nil, err
	}
	recorded, err := s.Roles(ctx, cluster)
	if err != nil {
		return nil, nil, err
	}
	actual, _, err := r.read(ctx, r.contactPoints, recorded)
	if err != nil {
		return nil, nil, err
	}
	if !actual.Authorizer {
		return nil, nil, noAuthorizer()
	}
	return export(actual, r.Connection, recorded)
}

// Applied returns the roles file that was last applied, in its normal form. It does not read the ring.
func (s *Service) Applied(ctx context.Context, cluster string) (*roles.File, error) {
	c, err := s.Connection(ctx, cluster)
	if err != nil {
		return nil, err
	}
	recorded, err := s.Roles(ctx, cluster)
	return appliedFile(c, recorded), err
}

func export(actual *roles.Ring, c Connection, recorded []Role) (file *roles.File, notes []string, err error) {
	specs, omitted, err := actual.Export()
	if err != nil {
		return nil, nil, err
	}
	current := slices.DeleteFunc(slices.Clone(recorded), func(r Role) bool { return !r.Live() })
	drift, blocked := differences(diff(actual, current))
	known := map[string]Role{}
	for _, r := range recorded {
		if r.State != Ended || r.RevokedBy != "" {
			known[r.Name] = r
		}
	}
	file = appliedFile(c, recorded)
	for _, spec := range specs {
		r, found := known[spec.Name]
		if !found {
			file.Roles = append(file.Roles, spec)
		} else if r.Source == FromAPI && r.Live() {
			notes = append(notes, fmt.Sprintf("%q is left out: `csm db grant` and the browser manage it", r.Name))
		} else if len(drift[r.Name])+len(blocked[r.Name]) > 0 { // otherwise the declaration keeps its spelling, such as ALL
			if i := slices.IndexFunc(file.Roles, func(s roles.Spec) bool { return s.Name == r.Name }); i >= 0 {
				spec.Owner = r.Owner
				file.Roles[i] = spec
			}
		}
	}
	for _, p := range omitted {
		if _, found := known[p.Role]; !found {
			notes = append(notes, fmt.Sprintf("%q is left out: %s", p.Role, p.Message))
		}
	}
	slices.SortFunc(file.Roles, func(a, b roles.Spec) int { return cmp.Compare(a.Name, b.Name) })
	return file, notes, nil
}
