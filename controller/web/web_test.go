package web

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"strings"
	"testing"
)

func get(target string, headers ...string) *httptest.ResponseRecorder {
	mux := http.NewServeMux()
	for pattern, h := range Feature().Public {
		mux.Handle(pattern, h)
	}
	r, w := httptest.NewRequest(http.MethodGet, target, nil), httptest.NewRecorder()
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	mux.ServeHTTP(w, r)
	return w
}

func TestDeepLinksGetThePageWithAFreshNonce(t *testing.T) {
	seen := map[string]bool{}
	for _, target := range []string{"/", "/login", "/tenants/default/clusters/prod?view=table", "/manual/guides/web"} {
		w := get(target)
		policy := w.Header().Get("Content-Security-Policy")
		nonce := regexp.MustCompile(`'nonce-(\w+)'`).FindStringSubmatch(policy)
		if w.Code != http.StatusOK || nonce == nil || strings.Contains(policy, "unsafe") {
			t.Fatalf("%s: status %d, policy %q", target, w.Code, policy)
		}
		if seen[nonce[1]] || !strings.Contains(w.Body.String(), `nonce="`+nonce[1]+`"`) {
			t.Errorf("%s: the nonce %s is repeated or not in the page", target, nonce[1])
		}
		seen[nonce[1]] = true
	}
}

func TestThePageNamesOnlyBuiltInFiles(t *testing.T) {
	links := regexp.MustCompile(`(?:src|href)="([^"]+)"`).FindAllStringSubmatch(get("/").Body.String(), -1)
	if len(links) == 0 {
		t.Fatal("the page loads nothing")
	}
	for _, link := range links {
		if !strings.HasPrefix(link[1], "/assets/") {
			t.Fatalf("the page loads %s", link[1])
		}
		plain, packed := get(link[1]), get(link[1], "Accept-Encoding", "br, gzip")
		r, err := gzip.NewReader(packed.Body)
		if err != nil {
			t.Fatalf("%s: %v", link[1], err)
		}
		if unpacked, _ := io.ReadAll(r); plain.Code != http.StatusOK || string(unpacked) != plain.Body.String() {
			t.Errorf("%s: status %d, or the compressed file differs", link[1], plain.Code)
		}
		if caching := plain.Header().Get("Cache-Control"); !strings.Contains(caching, "immutable") {
			t.Errorf("%s: Cache-Control is %q", link[1], caching)
		}
	}
}

func TestEveryBuiltFileHasAContentType(t *testing.T) {
	for name := range assets() {
		if contentTypes[path.Ext(name)] == "" {
			t.Errorf("add the extension of %s to contentTypes", name)
		}
	}
}

// After an upgrade an open page asks for files of the previous release. It must get an error, not the page.
func TestUnknownFilesAreNotFound(t *testing.T) {
	for _, target := range []string{"/assets/index-old.js", "/assets/..%2findex.html", "/v2/clusters"} {
		if w := get(target); w.Code != http.StatusNotFound {
			t.Errorf("%s: status %d", target, w.Code)
		}
	}
}

func TestTheManualIsServedAndRevalidated(t *testing.T) {
	const target = "/assets/manual/pages.json"
	w := get(target)
	var pages map[string]string
	if err := json.Unmarshal(w.Body.Bytes(), &pages); err != nil || pages["README"] == "" || pages["runbooks/no-quorum"] == "" {
		t.Fatalf("%d pages, error %v", len(pages), err)
	}
	if again := get(target, "If-None-Match", w.Header().Get("ETag")); again.Code != http.StatusNotModified {
		t.Errorf("an unchanged manual has status %d", again.Code)
	}
}

func TestEachPictureOfTheManualIsServed(t *testing.T) {
	pictures := regexp.MustCompile(`\]\([./]*(images/[^)]+)\)`).FindAllStringSubmatch(get("/assets/manual/pages.json").Body.String(), -1)
	if len(pictures) == 0 {
		t.Fatal("got no picture in the manual, want some")
	}

	for _, picture := range pictures {
		w := get("/assets/manual/" + picture[1])
		if kind := w.Header().Get("Content-Type"); w.Code != http.StatusOK || !strings.HasPrefix(kind, "image/") {
			t.Errorf("%s: got status %d and type %q, want an image", picture[1], w.Code, kind)
		}
	}
}

func TestAcceptsGzip(t *testing.T) {
	for header, want := range map[string]bool{
		"": false, "identity": false, "gzip;q=0": false, "br, gzip; q=0.0": false,
		"gzip": true, "deflate, GZIP;q=0.5": true,
	} {
		if got := acceptsGzip(header); got != want {
			t.Errorf("%q: got %v", header, got)
		}
	}
}
