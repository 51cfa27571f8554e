package roles

import (
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/shared/config"
)

// Export returns the roles of a ring as a file declares them, and why it leaves out the others.
func (r *Ring) Export() (specs []Spec, omitted []RoleProblem, err error) {
	identities := r.IdentitiesByRole()
	for _, name := range slices.Sorted(maps.Keys(r.Roles)) {
		s, err := r.specOf(name, identities[name])
		if err != nil {
			return nil, nil, err
		}
		var problems config.Problems
		if s.Check(&problems, "role"); len(problems.List()) > 0 {
			omitted = append(omitted, RoleProblem{name, problems.List()[0].Message})
		} else {
			specs = append(specs, s)
		}
	}
	var want []Role
	for _, s := range specs {
		want = append(want, Role{Spec: s, Adopted: true})
	}
	for _, p := range Diff(r, want, nil).Problems {
		specs, omitted = slices.DeleteFunc(specs, func(s Spec) bool { return s.Name == p.Role }), append(omitted, p)
	}
	return specs, omitted, nil
}

// SpecOf returns the declaration that a role of the ring meets. Unlike Export, it lists the keyspaces that the role has created.
func (r *Ring) SpecOf(name string) (Spec, error) {
	s, err := r.specOf(name, r.IdentitiesByRole()[name])
	return r.WithPresentKeyspaces(s), err
}

// WithPresentKeyspaces returns a declaration with the keyspaces that its role has created, and without what has been dropped.
func (r *Ring) WithPresentKeyspaces(s Spec) Spec {
	s = r.WithoutDropped(s)
	for _, keyspace := range r.ApplicationKeyspaces() {
		for _, g := range []DataGrant{{Keyspace: keyspace}, {Keyspace: keyspace, Function: wildcard}} {
			if g.Permissions = r.Permissions[s.Name][g.resource()]; r.createdItself(s.Name, g.resource()) {
				s.Grants = append(s.Grants, g)
			}
		}
	}

	s.Check(&config.Problems{}, "role") // for the normal form; a request that declares it reports problems
	return s
}

// WithoutDropped returns a declaration without the grants on what the ring no longer has.
func (r *Ring) WithoutDropped(s Spec) Spec {
	s.Grants = slices.DeleteFunc(slices.Clone(s.Grants), func(g DataGrant) bool { return !r.has(g) })
	return s
}

func (r *Ring) specOf(name string, identities []string) (Spec, error) {
	limits, err := r.LimitsOf(name)
	if err != nil {
		return Spec{}, err
	}

	s := Spec{Name: name, Login: r.Roles[name].Login, Identities: identities, MemberOf: r.Roles[name].MemberOf,
		Datacenters: limits.Datacenters, Networks: limits.Networks}
	for resource, permissions := range r.Permissions[name] {
		if g, named := grantOn(resource); named && !r.createdItself(name, resource) {
			g.Permissions = permissions
			s.Grants = append(s.Grants, g)
		}
	}
	return s, nil
}

// YAML returns the text of a file, below one comment for each note. A note must be one line.
func (f *File) YAML(notes []string) string {
	var text strings.Builder
	for _, note := range notes {
		text.WriteString("# " + note + "\n")
	}
	var document yaml.Node
	_ = document.Encode(f) // texts and lists always encode, and a Builder never fails
	compact(&document, 0)
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	_ = encoder.Encode(&document)
	return text.String()
}

// compact puts each grant and each list of names on one line.
func compact(n *yaml.Node, depth int) {
	const grantDepth = 4 // file, roles, role, grants
	if depth == grantDepth || n.Kind == yaml.SequenceNode && len(n.Content) > 0 && n.Content[0].Kind == yaml.ScalarNode {
		n.Style |= yaml.FlowStyle
		return
	}
	for _, child := range n.Content {
		compact(child, depth+1)
	}
}
