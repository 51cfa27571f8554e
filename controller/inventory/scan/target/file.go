package target

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxTitle is how many lines may stand above the header of a table.
const maxTitle = 10

var (
	comment = regexp.MustCompile(`(^|\s)#.*`)
	// number also matches a port that a spreadsheet has formatted.
	number    = regexp.MustCompile(`^(\d+)(?:\.0+|/tcp)?$`)
	thousands = regexp.MustCompile(`^([1-5]?\d|6[0-5])[, ']\d{3}$`)
	// heading matches the name of a column that holds targets.
	heading = regexp.MustCompile(`^(host|hostname|server|servername|dns|dnsname|domain|fqdn|sni|ip|ipaddress|address|` +
		`cidr|range|url|target|endpoint|port)(s|es)?$`)
	cleaner = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\u00a0", " ", "\u200b", "", "\ufeff", "", "\x1a", "")
)

// ParseFile reads a list of targets, a hosts file, or a table with a header, in UTF-8. It refuses the file at its first
// unclear line.
func ParseFile(data []byte) (all []Target, err error) {
	lines := strings.Split(cleaner.Replace(string(data)), "\n")
	first, columns := findHeader(lines)
	for i := first; i < len(lines); i++ {
		line, at := lines[i], i+1
		for columns != nil && strings.Count(line, `"`)%2 == 1 && columns.split(line) == nil && i+1 < min(len(lines), at+100) {
			i++ // a cell with a line break
			line += "\n" + lines[i]
		}
		targets, err := parseLine(line, columns)
		if f := (*fault.Error)(nil); errors.As(err, &f) {
			f.Message = fmt.Sprintf("line %d: %s", at, f.Message)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, targets...)
	}
	if len(all) == 0 {
		return nil, invalid("the file has no targets").Do("write one on each line")
	}
	return all, nil
}

// table says how to split a row, and which of its cells count.
type table struct {
	separator rune
	header    []string
}

// findHeader returns the table and its first row, or 0 and nil for a list. No line above a header may hold a target.
func findHeader(lines []string) (first int, _ *table) {
	for i, line := range lines[:min(len(lines), maxTitle)] {
		if line = comment.ReplaceAllString(line, ""); slices.ContainsFunc(splitWords(line), isQualified) {
			break
		}
		for _, separator := range "\t;,| " {
			if t := (&table{separator: separator}); separator == ' ' || strings.ContainsRune(line, separator) {
				if t.header = t.split(line); slices.ContainsFunc(t.header, isHeading) {
					return i + 1, t
				}
			}
		}
		if words := splitWords(line); len(words) == 1 && parseName(words[0]) != "" {
			break // a host without a domain
		}
	}
	return 0, nil
}

// isQualified reports whether a word is a target that cannot be an ordinary word.
func isQualified(word string) bool {
	_, err := Parse(word)
	return err == nil && strings.ContainsAny(strings.TrimSuffix(word, "."), ".:")
}

func isHeading(cell string) bool {
	return heading.MatchString(strings.NewReplacer(" ", "", "_", "", "-", "", "v4", "", "v6", "").Replace(strings.ToLower(cell)))
}

// split returns nil for a row whose quotes are not closed.
func (t *table) split(line string) []string {
	if t.separator == ' ' {
		if whole := strings.Trim(line, `" `); len(t.header) == 1 || isHeading(whole) {
			return []string{whole}
		}
		if cells := strings.Fields(line); t.header != nil || !slices.ContainsFunc(cells, func(c string) bool { return !isHeading(c) }) {
			return cells // words that are not all headings are a title
		}
		return nil
	}
	r := csv.NewReader(strings.NewReader(strings.TrimRight(line, " ")))
	r.Comma, r.TrimLeadingSpace = t.separator, t.separator != '\t'
	cells, err := r.Read()
	if errors.Is(err, csv.ErrBareQuote) {
		return strings.Split(line, string(t.separator))
	} else if err != nil {
		return nil
	}
	return cells
}

func splitWords(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`,;"'`, r) })
}

func parseLine(line string, t *table) ([]Target, error) {
	words := splitWords(comment.ReplaceAllString(line, ""))
	if t == nil || len(words) == 0 {
		return parseWords(words)
	}
	cells := t.split(line)
	if slices.Equal(cells, t.header) {
		return nil, nil
	}
	words = nil
	for i, cell := range cells[:min(len(cells), len(t.header))] {
		if !isHeading(t.header[i]) {
			continue
		}
		if thousands.MatchString(cell) {
			return nil, invalid("%q may be one port or two", cell).Do("write it without a separator, or on two lines")
		}
		words = append(words, splitWords(comment.ReplaceAllString(cell, ""))...)
	}
	if len(words) == 0 {
		return nil, invalid("the row has no target").Do("check its quotes and columns, or put # before it")
	}
	return parseWords(words)
}

// parseWords reads one line. Its numbers are the ports of its hosts. If it has names and one address, the names are sent as SNI.
func parseWords(words []string) ([]Target, error) {
	var names, others []Target
	var ports []uint16
	for _, word := range words {
		if m := number.FindStringSubmatch(word); m != nil {
			port, err := parsePort(m[1])
			if err != nil {
				return nil, err
			}
			ports = append(ports, port)
		} else if t, err := Parse(word); err != nil {
			return nil, err
		} else if t.Prefix.IsValid() {
			others = append(others, t)
		} else {
			names = append(names, t)
		}
	}
	hosts := slices.Concat(names, others)
	if len(hosts) == 0 && len(ports) > 0 || len(names) > 1 && !slices.ContainsFunc(words, isQualified) {
		return nil, invalid("%.80q is not a target", strings.Join(words, " ")).Do("write one target on each line, and # before a comment")
	}
	if len(names) > 0 && len(others) == 1 && others[0].Prefix.IsSingleIP() && others[0].Name == "" {
		hosts = names
		for i, n := range names {
			hosts[i] = Target{others[0].Prefix, n.Name, cmp.Or(others[0].Port, n.Port), cmp.Or(others[0].Service, n.Service)}
		}
	}
	return withPorts(hosts, ports)
}

func withPorts(hosts []Target, ports []uint16) (all []Target, err error) {
	if len(ports) == 0 {
		return hosts, nil
	}
	for _, t := range hosts {
		if t.Prefix.IsValid() && !t.Prefix.IsSingleIP() || len(ports) > 64 {
			return nil, invalid("%s cannot have these ports", t).Do("list at most 64 ports for a host, and use --ports for a range")
		}
		if t.Port != 0 && !slices.Contains(ports, t.Port) {
			all = append(all, t)
		}
		for _, t.Port = range ports {
			all = append(all, t)
		}
	}
	return all, nil
}
