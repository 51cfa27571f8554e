// Package gates secures a real ring of three with host names under a QUORUM load. A middlebox makes links fall back to plaintext,
// one client stays in plaintext, one has no password, and the leader is killed.
package gates
