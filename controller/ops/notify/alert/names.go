package alert

import (
	"regexp"
	"strings"
)

var (
	hashID     = regexp.MustCompile(`^[0-9a-f]{32,}$`)
	wordInside = regexp.MustCompile(`[A-Z]`)
)

// DisplayName returns a full resource name as people say it: tenants/acme/clusters/prod/nodes/n7 is "node acme/prod/n7". A hash is
// cut to the length that tables show.
func DisplayName(name string) string {
	parts := strings.Split(strings.TrimPrefix(name, "system/"), "/")
	var ids []string
	for i := 1; i < len(parts); i += 2 {
		if hashID.MatchString(parts[i]) {
			parts[i] = parts[i][:12]
		}
		ids = append(ids, parts[i])
	}
	noun := strings.ToLower(wordInside.ReplaceAllString(parts[(len(parts)-1)/2*2], " $0"))
	switch stem, ies := strings.CutSuffix(noun, "ies"); {
	case len(ids) == 0:
		return noun
	case len(parts)%2 == 1:
		noun += " of"
	case ies:
		noun = stem + "y"
	default:
		noun = strings.TrimSuffix(noun, "s")
	}
	return noun + " " + strings.Join(ids, "/")
}
