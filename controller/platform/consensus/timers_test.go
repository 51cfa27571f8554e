//go:build !race

package consensus

// timers is the raft profile for tests.
const timers = LAN
