// Package contract holds what a release promised to the programs and scripts written against it, and finds what later
// code takes back. The promises are text files under releases/, one line each, made from the code of the release.
//
// It refuses a promise that is gone and one that became stricter. Additions are always free.
package contract

import (
	"fmt"
	"strconv"
	"strings"
)

// Fact is one property of a promise, such as the type of a flag. A property that is only present or absent has no value.
type Fact struct{ Key, Value string }

// Facts are the properties of a promise, in the order in which they are written.
type Facts []Fact

// Add appends a fact; without a value there is nothing to say.
func (f Facts) Add(key, value string) Facts {
	if value == "" {
		return f
	}
	return append(f, Fact{key, value})
}

// AddIf appends a fact that is only present or absent.
func (f Facts) AddIf(present bool, key string) Facts {
	if !present {
		return f
	}
	return append(f, Fact{Key: key})
}

// Get finds a fact.
func (f Facts) Get(key string) (string, bool) {
	for _, x := range f {
		if x.Key == key {
			return x.Value, true
		}
	}
	return "", false
}

// Member is a part of a block: a flag of a command, a field of a message.
type Member struct {
	Name string
	Facts
}

// Block is one thing that people use: a command, a route, a message, a package.
type Block struct {
	Name string
	Facts
	Members []Member
}

// Member finds a member by its name.
func (b *Block) Member(name string) (Member, bool) {
	for _, m := range b.Members {
		if m.Name == name {
			return m, true
		}
	}
	return Member{}, false
}

const (
	indent    = "  "
	beforeAll = " | "
	between   = "; "
)

// Format writes blocks as text: a line for the block, and an indented one for each member.
func Format(blocks []Block) string {
	var out strings.Builder
	for _, b := range blocks {
		out.WriteString(line(b.Name, b.Facts))
		for _, m := range b.Members {
			out.WriteString(indent + line(m.Name, m.Facts))
		}
	}
	return out.String()
}

func line(name string, facts Facts) string {
	if len(facts) == 0 {
		return name + "\n"
	}
	words := make([]string, len(facts))
	for i, f := range facts {
		words[i] = f.Key
		if f.Value != "" {
			words[i] += " " + quoted(f.Value)
		}
	}
	return name + beforeAll + strings.Join(words, between) + "\n"
}

// quoted leaves a value as it is unless it would end its fact or its line.
func quoted(v string) string {
	if strings.Contains(v, between) || strings.ContainsAny(v, "\n\r") || strings.HasPrefix(v, `"`) || strings.TrimSpace(v) != v {
		return strconv.Quote(v)
	}
	return v
}

// Parse reads what Format wrote. Lines that begin with # are comments.
func Parse(text string) ([]Block, error) {
	var out []Block
	for n, l := range strings.Split(text, "\n") {
		if l == "" || strings.HasPrefix(l, "#") {
			continue
		}
		name, facts, err := parseLine(strings.TrimPrefix(l, indent))
		switch {
		case err != nil:
			return nil, fmt.Errorf("line %d: %w", n+1, err)
		case !strings.HasPrefix(l, indent):
			out = append(out, Block{Name: name, Facts: facts})
		case len(out) == 0:
			return nil, fmt.Errorf("line %d: a member before the first block", n+1)
		default:
			b := &out[len(out)-1]
			b.Members = append(b.Members, Member{name, facts})
		}
	}
	return out, nil
}

func parseLine(l string) (string, Facts, error) {
	name, rest, ok := strings.Cut(l, beforeAll)
	if !ok {
		return name, nil, nil
	}
	var facts Facts
	for rest != "" {
		key, after, hasValue := cutKey(rest)
		f := Fact{Key: key}
		rest = after
		if hasValue {
			if q, err := strconv.QuotedPrefix(rest); err == nil {
				f.Value, _ = strconv.Unquote(q)
				rest = strings.TrimPrefix(rest[len(q):], between)
			} else {
				f.Value, rest, _ = strings.Cut(rest, between)
			}
		}
		if f.Key == "" {
			return "", nil, fmt.Errorf("%q has a fact without a name", l)
		}
		facts = append(facts, f)
	}
	return name, facts, nil
}

// cutKey cuts the name of the first fact off, and says whether a value follows.
func cutKey(s string) (key, rest string, hasValue bool) {
	end := strings.IndexAny(s, " ;")
	if end < 0 {
		return s, "", false
	}
	if s[end] == ';' {
		return s[:end], strings.TrimPrefix(s[end:], between), false
	}
	return s[:end], s[end+1:], true
}
