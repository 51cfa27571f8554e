package web

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"
)

// contentTypes is used in place of package mime, whose answers depend on the host's files or registry.
var contentTypes = map[string]string{
	".css":  "text/css; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".json": "application/json",
	".png":  "image/png",
	".svg":  "image/svg+xml",
	".txt":  "text/plain; charset=utf-8",
}

// file is a static response, plain and compressed.
type file struct {
	contentType, hash string
	plain, gzipped    []byte
}

func newFile(name string, content []byte) *file {
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	_, _ = w.Write(content) // writing to memory cannot fail
	_ = w.Close()
	sum := sha256.Sum256(content)
	return &file{
		contentType: contentTypes[path.Ext(name)],
		hash:        fmt.Sprintf("%x", sum[:12]),
		plain:       content,
		gzipped:     compressed.Bytes(),
	}
}

func (f *file) serve(w http.ResponseWriter, r *http.Request, cacheControl string) {
	h := w.Header()
	body, etag := f.plain, f.hash
	if acceptsGzip(r.Header.Get("Accept-Encoding")) {
		body, etag = f.gzipped, f.hash+"-gzip"
		h.Set("Content-Encoding", "gzip")
	}
	h.Set("Content-Type", f.contentType)
	h.Set("Cache-Control", cacheControl)
	h.Set("Vary", "Accept-Encoding")
	h.Set("ETag", strconv.Quote(etag))
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body))
}

// acceptsGzip reads an Accept-Encoding header, in which the weight 0 is a refusal (RFC 9110, 12.5.3).
func acceptsGzip(header string) bool {
	for offer := range strings.SplitSeq(strings.ToLower(strings.ReplaceAll(header, " ", "")), ",") {
		if coding, weight, weighted := strings.Cut(offer, ";q="); coding == "gzip" {
			q, _ := strconv.ParseFloat(weight, 64)
			return !weighted || q > 0
		}
	}
	return false
}
