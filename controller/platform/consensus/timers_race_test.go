//go:build race

package consensus

// timers is the raft profile for tests. The race detector slows controllers tenfold, so LAN timers would cause constant
// elections.
const timers = WAN
