// Package yamledit changes single keys of a YAML file and leaves every other byte as it is: comments, order, indentation
// and line ends. An encoder would rewrite the whole file.
//
// It parses each result, and refuses an edit that changed anything but its key. That happens with anchors, for example.
package yamledit

import (
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Set returns data with key set to value, which is one line of YAML. An empty value removes the key. section is a key at
// the top level and is added if it is missing; an empty section means the top level.
func Set(data []byte, section, key, value string) ([]byte, error) {
	name := strings.TrimPrefix(section+"."+key, ".")
	before, root, err := parse(data)
	if err != nil {
		return nil, refuse(name, err.Error())
	}
	want := maps.Clone(before)
	maps.DeleteFunc(want, func(path, _ string) bool { return path == name || strings.HasPrefix(path, name+".") })
	if value != "" {
		added, _, err := parse([]byte(name + ": " + value))
		if err != nil {
			return nil, refuse(name, "the new value is not YAML")
		}
		maps.Copy(want, added)
	}
	if maps.Equal(before, want) {
		return data, nil
	}
	why := "the file's encoding or layout is not supported"
	for edited := range splitLines(string(data), root).edits(section, key, value) {
		after, _, err := parse([]byte(edited))
		if err != nil {
			continue
		}
		other := firstDifference(want, after)
		if other == "" {
			return []byte(edited), nil
		}
		if _, known := want[other]; known { // an unknown path may be a part of a password
			why = "the edit would give " + other + " a wrong value, probably through an anchor"
		}
	}
	return nil, refuse(name, why)
}

// Get returns the scalar value of a key in a section, after merges.
func Get(data []byte, section, key string) string {
	values, _, _ := parse(data)
	return values[section+"."+key]
}

func refuse(name, why string) error {
	return fault.New(fault.Refused, "yaml-not-editable", "cannot edit %s: %s", name, why).
		Do("write the TLS sections in UTF-8 without anchors, or edit the file yourself with manage_yaml: false")
}

func firstDifference(a, b map[string]string) string {
	for _, path := range slices.Concat(slices.Sorted(maps.Keys(a)), slices.Sorted(maps.Keys(b))) {
		x, inA := a[path]
		if y, inB := b[path]; x != y || inA != inB {
			return path
		}
	}
	return ""
}
