package ring

// Gone returns the former members that at least two views lack and no view contains, each with up to three witnesses. A
// node that sees itself in its ring is not gone. Gone is pure.
func Gone(views []View, hosts map[string]string) map[string][]string {
	out := map[string][]string{}
	sights := sightsOf(views)
	for node, id := range hosts {
		see, lack := sights.witnesses(id, "")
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

// SeesAll reports whether the view counts and contains all these hosts. If so, Gone finds none, regardless of other
// views.
func (v View) SeesAll(hosts map[string]string) bool {
	if !v.Counts {
		return false
	}
	for _, id := range hosts {
		if _, ok := v.shared.byID[id]; !ok {
			return false
		}
	}
	return true
}
