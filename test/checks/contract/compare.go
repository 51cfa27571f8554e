package contract

import (
	"cmp"
	"slices"
	"strings"
)

// Finding is one promise that was broken.
type Finding struct {
	// Where names what people use: "csm node renew --reason".
	Where string
	// What happened to it: "gone", "is required now", "maximum was 100, is 50".
	What string
	// Route is one that the finding touches, where Where is a part of many.
	Route string
}

func (f Finding) String() string { return f.Where + ": " + f.What }

const gone = "gone"

// comparison compares the blocks of one surface.
type comparison struct {
	rules Rules
	// name makes the full name of a member.
	name func(block, member string) string
	// answers come from CSM: a new member that is always there asks nothing of a caller.
	answers bool
	route   string
	out     []Finding
}

func spaced(block, member string) string { return block + " " + member }

// blocks compares each block of the release with the block of the same name now.
func (c *comparison) blocks(was, now []Block) {
	have := byName(now)
	for _, b := range was {
		n, ok := have[b.Name]
		if !ok {
			c.add(b.Name, gone)
			continue
		}
		c.block(b.Name, b, *n)
	}
}

func (c *comparison) block(name string, was, now Block) {
	c.facts(name, was.Facts, now.Facts)
	for _, m := range was.Members {
		full := c.name(name, m.Name)
		if n, ok := now.Member(m.Name); ok {
			c.facts(full, m.Facts, n.Facts)
		} else {
			c.add(full, gone)
		}
	}
	for _, m := range now.Members {
		_, had := was.Member(m.Name)
		if _, required := m.Get("required"); required && !had && !c.answers {
			c.add(c.name(name, m.Name), "is new and required")
		}
	}
}

func (c *comparison) facts(where string, was, now Facts) {
	for _, what := range c.rules.broken(was, now) {
		c.add(where, what)
	}
}

func (c *comparison) add(where, what string) {
	if !has(c.out, where, what) {
		c.out = append(c.out, Finding{where, what, c.route})
	}
}

func has(found []Finding, where, what string) bool {
	return slices.ContainsFunc(found, func(f Finding) bool { return f.Where == where && f.What == what })
}

func byName(blocks []Block) map[string]*Block {
	out := map[string]*Block{}
	for i := range blocks {
		out[blocks[i].Name] = &blocks[i]
	}
	return out
}

func sorted(f []Finding) []Finding {
	slices.SortFunc(f, func(a, b Finding) int {
		return cmp.Or(strings.Compare(a.Where, b.Where), strings.Compare(a.What, b.What))
	})
	return f
}
