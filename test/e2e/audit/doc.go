// Package audit follows the guides to the audit log and to notifications on real controllers.
package audit
