// Package trust holds the anchors that a cluster's nodes must trust: CSM's own and those of other CAs. It also records
// whether a cluster was onboarded or released.
package trust
