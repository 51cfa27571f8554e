// Package web serves the web interface and the manual on the API port.
//
// It serves only files that are built into the program, so its routes need no login. The page reads and changes
// everything through the REST API, with the rights of its user.
package web

import (
	"bytes"
	"crypto/rand"
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/docs"
)

// dist is the output of `npm run build`. It is committed, so that building the controller needs no Node.
//
//go:embed dist/assets
var dist embed.FS

//go:embed dist/index.html
var indexPage []byte

// screenPaths are the roots of the page's own routes. Other paths stay free for other features and the API's errors.
var screenPaths = []string{"/{$}", "/login", "/account", "/manual", "/manual/", "/system/", "/tenants", "/tenants/"}

// contentSecurityPolicy allows only the controller's own files. The component library writes style elements at run
// time, and they carry the nonce. The QR code for TOTP arrives as a data: URL.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self' 'nonce-%s'; " +
	"img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
	"require-trusted-types-for 'script'"

// Feature returns the routes of the web interface.
func Feature() feature.Feature {
	routes := map[string]http.Handler{
		"GET /assets/{file}": http.HandlerFunc(serveAsset),
		"GET /assets/manual/pages.json": http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			manual().serve(w, r, "no-cache")
		}),
		"GET /assets/manual/images/{file}": http.HandlerFunc(serveImage),
	}
	for _, path := range screenPaths {
		routes["GET "+path] = http.HandlerFunc(servePage)
	}
	return feature.Feature{Public: routes}
}

// servePage answers every deep link with the same page, which then opens the screen for its path.
func servePage(w http.ResponseWriter, _ *http.Request) {
	nonce := rand.Text()
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", fmt.Sprintf(contentSecurityPolicy, nonce))
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	_, _ = w.Write(bytes.Replace(indexPage, []byte("STYLE_NONCE"), []byte(nonce), 1))
}

func serveAsset(w http.ResponseWriter, r *http.Request) {
	load, ok := assets()[r.PathValue("file")]
	if !ok {
		http.NotFound(w, r)
		return
	}
	// The name of a built file holds a hash of its content.
	caching := "public, max-age=31536000, immutable"
	if r.PathValue("file") == "licenses.txt" {
		caching = "no-cache"
	}
	load().serve(w, r, caching)
}

func serveImage(w http.ResponseWriter, r *http.Request) {
	load, ok := images()[r.PathValue("file")]
	if !ok {
		http.NotFound(w, r)
		return
	}
	load().serve(w, r, "no-cache")
}

var (
	assets = filesOf(dist, "dist/assets")
	images = filesOf(docs.Images, "images")
)

// filesOf returns the files of a folder by name. Each is compressed at its first request, so starting costs nothing.
func filesOf(embedded embed.FS, folder string) func() map[string]func() *file {
	return sync.OnceValue(func() map[string]func() *file {
		files := map[string]func() *file{}
		entries, _ := embedded.ReadDir(folder) // reading embedded files cannot fail
		for _, e := range entries {
			files[e.Name()] = sync.OnceValue(func() *file {
				content, _ := embedded.ReadFile(folder + "/" + e.Name())
				return newFile(e.Name(), content)
			})
		}
		return files
	})
}

// manual returns all pages as one JSON object, by path without ".md". The page searches and renders them.
var manual = sync.OnceValue(func() *file {
	pages := map[string]string{}
	_ = fs.WalkDir(docs.Pages, ".", func(path string, _ fs.DirEntry, _ error) error {
		if name, ok := strings.CutSuffix(path, ".md"); ok {
			text, _ := docs.Pages.ReadFile(path)
			pages[name] = string(text)
		}
		return nil
	})

	content, _ := json.Marshal(pages)
	return newFile("pages.json", content)
})
