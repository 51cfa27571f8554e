package directory

import (
	"slices"

	"golang.org/x/text/unicode/norm"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// GroupNames returns a source's group names as role bindings spell them: with composed accents. They are sorted and unique.
func GroupNames(raw []string) (names []string) {
	for _, name := range raw {
		names = append(names, norm.NFC.String(name))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// CheckGroups returns an error unless a user with these groups may log in.
func (c Common) CheckGroups(groups []string) error {
	if len(c.AllowedGroups) == 0 || slices.ContainsFunc(groups, func(g string) bool { return slices.Contains(c.AllowedGroups, g) }) {
		return nil
	}
	return fault.New(fault.Unauthenticated, "group-not-allowed", "the user is in no group that may log in through %s", c.Name).
		Do("ask an administrator to add the user to one of the source's allowed_groups")
}
