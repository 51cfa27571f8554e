package state

// Floor is the last schema number of release 1.2.0. Every step up to it is complete in each state that Apply sees, so no
// code asks for one of them. A new file starts there, and package conversion raises an older one.
const Floor = 10200

// Release13 is the one gate of release 1.3. Until it is in force, Apply decides and stores exactly as 1.2.0 does. The
// steps between Floor and Release13 come into force with it, in one command.
const Release13 = 10300

var release13 = Alteration{Number: Release13, Opens: "the safer defaults of csm cluster secure"}
