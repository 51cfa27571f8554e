// Package isolation holds a test that calls every REST operation as the administrator of one tenant, with the names of
// another. It builds its requests from the OpenAPI document, so it covers a new operation without a change.
package isolation
