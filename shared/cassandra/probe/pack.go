package probe

import (
	"bytes"
	"compress/flate"
	"encoding/json"
	"io"
)

// maxUnpacked bounds the JSON of a packed result, in bytes.
const maxUnpacked = 32 << 10

// Pack returns the compressed JSON of a result. An agent's report has no room for long lists of suite names.
func Pack(r Result) []byte {
	var b bytes.Buffer
	w, _ := flate.NewWriter(&b, flate.BestCompression) // the level is valid, and a buffer does not fail
	_ = json.NewEncoder(w).Encode(r)
	_ = w.Close()
	return b.Bytes()
}

// Unpack reverses Pack. Damaged data gives a result in which everything is unknown.
func Unpack(packed []byte) Result {
	r := Result{Encryption: Unknown}
	if json.NewDecoder(io.LimitReader(flate.NewReader(bytes.NewReader(packed)), maxUnpacked)).Decode(&r) != nil {
		return Result{Encryption: Unknown, Problem: "the agent's result cannot be read"}
	}
	return r
}
