// Package option sets the query parameters and headers of one call.
package option

import (
	"net/http"
	"net/url"
	"strconv"
)

// Option changes one request. Of two options for the same parameter, the later one applies.
type Option func(url.Values, http.Header)

// Query sets a query parameter. The comment of each method names those that it has beyond the options here.
func Query(name, value string) Option {
	return func(q url.Values, _ http.Header) { q.Set(name, value) }
}

// Header sets a header.
func Header(name, value string) Option {
	return func(_ url.Values, h http.Header) { h.Set(name, value) }
}

// Filter selects the items of a list, for example "state=active".
func Filter(conditions string) Option { return Query("filter", conditions) }

// OrderBy sorts a list, for example by "notAfter desc".
func OrderBy(field string) Option { return Query("orderBy", field) }

// PageSize sets how many items of a list one request fetches: 100 by default, at most 1,000.
func PageSize(items int) Option { return Query("pageSize", strconv.Itoa(items)) }

// Linearizable makes a read include all earlier writes. Without it, a controller answers from its own state.
func Linearizable() Option { return Query("consistency", "linearizable") }

// ValidateOnly checks a write and changes nothing.
func ValidateOnly() Option { return Query("validateOnly", "true") }

// IfMatch refuses a write if the resource has another ETag.
func IfMatch(etag string) Option { return Header("If-Match", etag) }

// Plan confirms the plan with this hash.
func Plan(hash string) Option { return Header("CSM-Plan", hash) }

// Reason goes into the audit event.
func Reason(text string) Option { return Header("CSM-Reason", text) }

// IdempotencyKey replaces the random key of a write, so that another process can repeat the write safely.
func IdempotencyKey(key string) Option { return Header("Idempotency-Key", key) }
