package state

// Release12 is the schema since which Apply takes the decisions that release 1.2 changed. They share this one number, so
// that one finalization opens them all.
const Release12 = 10200

var release12 = Alteration{Number: Release12,
	Opens: "restarts that follow the racks and keyspaces of the running ring, renewals without the CQL port between nodes, and faster writes"}

// Release13 is the one gate of release 1.3. Until it is in force, Apply decides and stores exactly as 1.2.0 does.
const Release13 = 10300

var release13 = Alteration{Number: Release13, Opens: "the safer defaults of csm cluster secure"}
