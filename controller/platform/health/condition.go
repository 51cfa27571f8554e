package health

import (
	"slices"
	"strings"
	"time"
)

// The severities of a condition. Info needs no action.
const (
	Error   = "error"
	Warning = "warning"
	Info    = "info"
)

func rank(severity string) int { return slices.Index([]string{Info, Warning, Error}, severity) }

// Condition is a current fact about a resource that an operator should know. Kind.On makes one.
type Condition struct {
	Type     string `json:"type" example:"agent-away" doc:"stable word; docs/reference/conditions.md lists them"`
	Severity string `json:"severity" enum:"error,warning,info"`
	// Resource is the name of the affected resource.
	Resource string         `json:"resource"`
	Message  string         `json:"message"`
	Remedy   string         `json:"remedy,omitempty"`
	Command  *RemedyCommand `json:"command,omitempty" doc:"the command of the remedy, if it has one"`
	CausedBy string         `json:"causedBy,omitempty" example:"held" doc:"type of the condition that is its root cause"`
	Advice   bool           `json:"advice,omitempty" doc:"it does not make the system degraded"`
	Since    time.Time      `json:"since,omitzero"`
	// Affected is how many things the message counts, if it counts any. An alert is sent again when it grows.
	Affected int `json:"-"`
	// Parts names those things, one a line, if they have names. An alert is then also sent again when one takes the place of another.
	Parts string `json:"-"`
	// During holds the steps of a run that explain it. It defaults to those of its kind.
	During Step `json:"-"`
}

// Kind returns the declaration of the condition's type.
func (c Condition) Kind() *Kind { return KindOf(c.Type) }

// Is reports whether the condition is of a kind.
func (c Condition) Is(k *Kind) bool { return c.Type == k.Type }

// Exposes reports whether the condition keeps a cluster from being secured. See Kind.Exposes.
func (c Condition) Exposes(cluster string) bool {
	return c.Kind().Exposes && c.Severity != Info && strings.HasPrefix(c.Resource+"/", cluster+"/")
}

// As sets the severity, up to the worst that the kind declares.
func (c Condition) As(severity string) Condition {
	c.Severity = severity
	if worst := c.Kind().Worst; rank(severity) > rank(worst) {
		c.Severity = worst
	}
	return c
}

// WorstIf gives the condition the worst severity of its kind if it is urgent.
func (c Condition) WorstIf(urgent bool) Condition {
	if urgent {
		c.Severity = c.Kind().Worst
	}
	return c
}

// From sets when the condition began.
func (c Condition) From(since time.Time) Condition {
	c.Since = since
	return c
}

// Degrades reports whether the condition makes the system degraded.
func (c Condition) Degrades() bool {
	return c.Severity != Info && !c.Kind().Advice
}

// Fold sets CausedBy among the conditions of one resource. It returns each root cause followed by its consequences, and the
// group with the worst condition first. It keeps a cause that the caller has set.
func Fold(conditions []Condition) []Condition {
	if len(conditions) < 2 {
		return conditions
	}

	all := slices.Clone(conditions)
	slices.SortStableFunc(all, func(a, b Condition) int { return rank(b.Severity) - rank(a.Severity) })

	var roots []int
	consequences := map[int][]Condition{}
	for i, c := range all {
		root := findRoot(all, i)
		if !slices.Contains(roots, root) {
			roots = append(roots, root)
		}
		if root != i {
			c.CausedBy = all[root].Type
			consequences[root] = append(consequences[root], c)
		}
	}

	out := make([]Condition, 0, len(all))
	for _, root := range roots {
		all[root].CausedBy = ""
		out = append(append(out, all[root]), consequences[root]...)
	}
	return out
}

// findRoot returns the index of a condition's root cause. A condition whose causes form a cycle is its own root.
func findRoot(all []Condition, start int) int {
	i := start
	for range all {
		cause := slices.IndexFunc(all, func(c Condition) bool {
			return c.Type == all[i].CausedBy || slices.ContainsFunc(c.Kind().Causes, all[i].Is)
		})
		if cause < 0 {
			return i
		}
		i = cause
	}
	return start
}
