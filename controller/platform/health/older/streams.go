package older

import "strings"

// IsRepairStream reads the detail of an operation that an agent reports. All releases word it in one of two ways, for
// system_views.streaming and for nodetool netstats. test/e2e/repairs holds them to that.
func IsRepairStream(detail string) bool {
	return strings.HasPrefix(detail, "Repair with ") || strings.HasPrefix(detail, "streams of Repair ")
}
