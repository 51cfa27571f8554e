package older

import (
	"slices"
	"strings"
)

// IsAboutInternode reports whether the message of the finding no-client-auth concerns the internode port.
func IsAboutInternode(message string) bool {
	return strings.Contains(message, "server_encryption_options")
}

// ExemptsInternode reports whether the unprovable ports of a plan's member include the internode port.
func ExemptsInternode(unprovable []string) bool {
	return slices.ContainsFunc(unprovable, func(text string) bool { return strings.HasPrefix(text, "internode") })
}

// RefusesParameter reports whether the message of a bad request names a query parameter.
func RefusesParameter(message, parameter string) bool {
	return strings.Contains(message, "query."+parameter)
}
