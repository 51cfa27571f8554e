package contract

import (
	"slices"
	"strings"
)

var commandRules = Rules{
	"runs": given, "min-args": least, "max-args": most, "words": accepted,
	"takes": accepted, "repeatable": given, "comma-separated": given, "switch": given, "default": same, "short": kept,
	"alone": kept, "required": demanded, inherited: free,
}

// inherited marks a flag that every command below its own has too.
const inherited = "inherited"

// compareCommands compares each command with all flags that it takes, so that a flag may move between a command and those
// above it. What is broken for a whole tree is told once.
func compareCommands(was, now []Block) []Finding {
	was, fromWas := inherit(was)
	now, fromNow := inherit(now)
	c := comparison{rules: commandRules, name: spaced}
	c.blocks(was, now)
	return slices.DeleteFunc(slices.Clone(c.out), func(f Finding) bool {
		for _, from := range []string{fromWas[f.Where], fromNow[f.Where]} {
			if from != "" && has(c.out, from, f.What) {
				return true
			}
		}
		return f.What == gone && slices.ContainsFunc(above(f.Where), func(p string) bool { return has(c.out, p, gone) })
	})
}

// inherit returns each command the flags of the commands above it, and says where each of these was declared.
func inherit(blocks []Block) (out []Block, from map[string]string) {
	declared, from := byName(blocks), map[string]string{}
	for _, b := range blocks {
		full := Block{Name: b.Name, Facts: b.Facts, Members: slices.Clone(b.Members)}
		for _, p := range above(b.Name) {
			parent, ok := declared[p]
			if !ok {
				continue
			}
			for _, m := range parent.Members {
				_, down := m.Get(inherited)
				if _, own := full.Member(m.Name); down && !own {
					full.Members = append(full.Members, m)
					from[spaced(b.Name, m.Name)] = spaced(p, m.Name)
				}
			}
		}
		out = append(out, full)
	}
	return out, from
}

// above are the commands above one, the nearest first.
func above(command string) (out []string) {
	for i := strings.LastIndexByte(command, ' '); i > 0; i = strings.LastIndexByte(command[:i], ' ') {
		out = append(out, command[:i])
	}
	return out
}
