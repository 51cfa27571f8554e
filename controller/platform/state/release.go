package state

// Release12 is the schema since which Apply takes the decisions that release 1.2 changed. They share this one number, so
// that one finalization opens them all.
const Release12 = 10200

var release12 = Alteration{Number: Release12,
	Opens: "restarts that follow the racks and keyspaces of the running ring, renewals without the CQL port between nodes, and faster writes"}
