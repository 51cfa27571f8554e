package cassandra

import (
	"strings"
)

// lastPart is the name of a class without its package.
func lastPart(class string) string {
	return class[strings.LastIndexByte(class, '.')+1:]
}

// inPackage qualifies a class name as Cassandra does: a name without a dot belongs to pkg.
func inPackage(class, pkg string) string {
	if class == "" || strings.Contains(class, ".") {
		return class
	}
	return pkg + class
}
