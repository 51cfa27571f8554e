// Package guarantees holds the tests of what the REST API promises for every resource: If-Match, paging, watches, audit events,
// limits and changes in place. They build their requests from the OpenAPI document, so a new operation must keep each
// promise or be listed as an exception, with a reason.
package guarantees
