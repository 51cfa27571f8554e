package cqlshrc

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

const maxSize = 256 << 10

var trailingComment = regexp.MustCompile(`\s[#;]`)

// connectionKeys are the keys that Read uses.
var connectionKeys = strings.Fields("hostname port username password credentials certfile usercert userkey validate")

// section holds values by their keys in lower case.
type section map[string]string

// maxReferences bounds the references that one value may resolve, because they can form a cycle.
const maxReferences = 10

var reference = regexp.MustCompile(`%%|%\([^)]+\)s`)

// expanded returns a copy in which %% is % and %(key)s is the value of that key, as in configparser's BasicInterpolation.
// cqlsh reads some passwords raw. A lone %, which it cannot read, stays.
func (s section) expanded(raw ...string) section {
	out := section{}
	for key, value := range s {
		if !slices.Contains(raw, key) {
			value = s.expand(value, new(maxReferences))
		}
		out[key] = value
	}
	return out
}

func (s section) expand(value string, referencesLeft *int) string {
	return reference.ReplaceAllStringFunc(value, func(match string) string {
		if match == "%%" {
			return "%"
		}

		other, exists := s[strings.ToLower(match[2:len(match)-2])]
		if !exists || *referencesLeft == 0 {
			return match
		}
		*referencesLeft--
		return s.expand(other, referencesLeft)
	})
}

func invalid(place, problem, remedy string) error {
	return fault.New(fault.Invalid, "bad-cqlshrc", "%s: %s", place, problem).Do("%s", remedy)
}

func readINI(path string) (map[string]section, error) {
	var data []byte
	f, err := os.Open(path)
	if err == nil {
		defer f.Close()
		data, err = io.ReadAll(io.LimitReader(f, maxSize+1))
	}

	switch {
	case err != nil:
		return nil, fault.Wrap(err, fault.Invalid, "bad-cqlshrc", "cannot read the configuration of cqlsh").Do("check the path")
	case len(data) > maxSize:
		return nil, invalid(path, "the file is larger than 256 KiB", "name a cqlshrc")
	}

	text, err := textfile.Decode(path, data)
	if err != nil {
		return nil, err
	}
	return parseINI(path, string(text))
}

// parseINI follows Python's configparser, which cqlsh uses: quotes, # and ; inside a value are part of it.
// It skips the further lines of a value, and refuses them after an option for connecting.
func parseINI(path, text string) (map[string]section, error) {
	all := map[string]section{}
	var current section
	// A line that is indented deeper than key continues its value.
	key, keyIndent := "", 0

	for i, line := range strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n") {
		indent := len(line) - len(strings.TrimLeft(line, " \t"))
		line = strings.TrimSpace(line)
		place, end, separator := fmt.Sprintf("%s:%d", path, i+1), strings.Index(line, "]"), strings.IndexAny(line, "=:")

		switch {
		case line == "" || line[0] == '#' || line[0] == ';':
		case line[0] == '[' && end > 0:
			name := strings.ToLower(strings.TrimSpace(line[1:end]))
			if all[name] == nil {
				all[name] = section{}
			}
			current, key = all[name], ""
		case separator < 1 && key != "" && indent > keyIndent && !slices.Contains(connectionKeys, key):
		case current == nil || separator < 1:
			return nil, invalid(place, "the line is neither a [section] nor a key = value below one", "correct or remove the line")
		default:
			key, keyIndent = strings.ToLower(strings.TrimSpace(line[:separator])), indent
			if _, repeated := current[key]; repeated {
				return nil, invalid(place, "the section already has this key", "remove one of the two lines")
			}
			current[key] = strings.TrimSpace(line[separator+1:])
			if (key == "username" || key == "validate") && trailingComment.MatchString(current[key]) {
				return nil, invalid(place, "cqlsh would take the comment for a part of the value", "move it to a line of its own")
			}
		}
	}

	inheritDefaults(all)
	return all, nil
}

// inheritDefaults gives each section the values of [DEFAULT] that it lacks. It skips [certfiles], whose keys are hosts.
func inheritDefaults(all map[string]section) {
	for name, s := range all {
		for key, value := range all["default"] {
			if _, own := s[key]; !own && name != "certfiles" {
				s[key] = value
			}
		}
	}
}
