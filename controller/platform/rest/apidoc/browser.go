package apidoc

import (
	"compress/gzip"
	"embed"
	"io"
	"mime"
	"net/http"
	"path"
	"strings"

	swagger "github.com/swaggest/swgui/v5/static"
)

//go:embed page
var page embed.FS

// policy lets the browser load and call only the controller. Swagger UI needs inline styles, and data: for its icons.
const policy = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; " +
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// Browser returns the handlers of the API browser by their http.ServeMux patterns.
func Browser() map[string]http.HandlerFunc {
	return map[string]http.HandlerFunc{
		"GET /docs":                      ownFile("index.html"),
		"GET /docs/start.js":             ownFile("start.js"),
		"GET /docs/swagger-ui.css":       swaggerFile,
		"GET /docs/swagger-ui-bundle.js": swaggerFile,
	}
}

func ownFile(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		text, _ := page.ReadFile("page/" + name) // embedded
		w.Header().Set("Content-Security-Policy", policy)
		w.Header().Set("Content-Type", mime.TypeByExtension(path.Ext(name)))
		_, _ = w.Write(text)
	}
}

// swaggerFile serves a file of Swagger UI. The files are embedded in compressed form.
func swaggerFile(w http.ResponseWriter, r *http.Request) {
	var body io.Reader
	body, err := swagger.FS.Open(path.Base(r.URL.Path) + ".gz")
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") && err == nil {
		w.Header().Set("Content-Encoding", "gzip")
	} else if err == nil {
		body, err = gzip.NewReader(body)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", mime.TypeByExtension(path.Ext(r.URL.Path)))
	w.Header().Set("Cache-Control", "max-age=3600")
	w.Header().Set("Vary", "Accept-Encoding")
	_, _ = io.Copy(w, body)
}
