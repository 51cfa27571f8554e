// Package hosts tells one story on each kind of host in test/harness/hosts: examine, secure, add a node, renew, replace the root,
// and go back. CSM is installed and joined as its manual says.
package hosts
