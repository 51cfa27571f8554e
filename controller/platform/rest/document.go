package rest

import (
	"net/http"
	"sync"

	"github.com/go-chi/chi/v5"

	"github.com/cassandra-security-manager/csm/controller/platform/rest/apidoc"
)

// serveDocument serves the complete OpenAPI document in place of the one that huma derives, and the API browser.
func (s *API) serveDocument(r chi.Router) {
	complete := sync.OnceValues(func() (apidoc.Document, error) { return apidoc.Complete(s.api.OpenAPI()) })
	serve := func(mediaType string, form func(apidoc.Document) []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			doc, err := complete()
			if err != nil {
				writeProblem(w, r, err)
				return
			}
			w.Header().Set("Content-Type", mediaType)
			_, _ = w.Write(form(doc))
		}
	}
	r.Get("/v1/openapi.json", serve("application/openapi+json", func(d apidoc.Document) []byte { return d.JSON }))
	r.Get("/v1/openapi.yaml", serve("application/openapi+yaml", func(d apidoc.Document) []byte { return d.YAML }))
	for pattern, h := range apidoc.Browser() {
		s.HandlePublic(pattern, h)
	}
}
