package nodeconfig

import (
	"regexp"
	"strings"
)

var notInID = regexp.MustCompile(`[^a-z0-9._-]+`)

// ApplicationID returns the ID of the application that stands for a role. The name of a role may have any characters.
func ApplicationID(role string) string {
	return strings.Trim(notInID.ReplaceAllString(strings.ToLower(role), "-"), "._-")
}
