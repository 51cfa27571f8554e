// Package migration takes real rings to mutual TLS and back. Its tests run in make test-full; make drill-migration shows the
// gates under load.
package migration
