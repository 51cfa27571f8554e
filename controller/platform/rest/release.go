package rest

import (
	"net/http"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/supported"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// refuseOldCSM refuses a csm that would misread the answers. This protects nothing, because a caller chooses its User-Agent.
func refuseOldCSM(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		version, isCSM := strings.CutPrefix(r.UserAgent(), "csm/")
		if isCSM && strings.HasPrefix(r.URL.Path, "/v1/") && supported.IsTooOld(version) {
			writeProblem(w, r, fault.New(fault.Refused, "csm-too-old", "csm %.64s is too old: upgrade it to %s or later", version, supported.Oldest).
				Do("install the new package on this host; its contexts and files keep working"))
			return
		}
		next.ServeHTTP(w, r)
	})
}
