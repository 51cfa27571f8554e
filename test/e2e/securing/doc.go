// Package securing takes real rings to mutual TLS and back. One story runs in CI, and the other tests in make test-full;
// Package gates shows the gates under load.
package securing
