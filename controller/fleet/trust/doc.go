// Package trust holds the anchors that a cluster's nodes must trust: CSM's own and those of other CAs. It also holds
// whether CSM has taken a ring over or released it.
package trust
