package ring

// GoneNodes returns the nodes whose host ID is missing from at least two views and present in none. It maps each to up to
// three of those witnesses. hosts maps node names to host IDs. A node that sees itself in its ring is not gone. GoneNodes is
// pure.
func GoneNodes(views []View, hosts map[string]string) map[string][]string {
	out := map[string][]string{}
	sights := groupViews(views)
	for node, id := range hosts {
		see, lack := sights.splitByMember(id, "")
		if len(see) > 0 || len(lack) < 2 {
			continue
		}
		if len(lack) > 3 {
			lack = lack[:3]
		}
		out[node] = lack
	}
	return out
}

// Sees reports whether the view counts and contains a host. If so, GoneNodes does not return it, whatever the other views say.
func (v View) Sees(hostID string) bool {
	if !v.Counts {
		return false
	}
	_, found := v.shared.byID[hostID]
	return found
}
