// Package state is the replicated state machine. Each controller has one SQLite file, which any code may read but only
// entries of the raft log may change.
//
// The package owns the file and its directory, migration order, batch transactions, the state clock, each command's
// audit events and outcome, the list of recent changes, and the state checksum. It has no domain logic: other packages
// supply Modules with tables and handlers.
//
// It keeps these invariants. The applied index commits in the same transaction as the entries, so a file reflects
// exactly the entries up to its index. Two controllers at the same index hold the same rows in every table except
// local_*. A command gets its reply only after its transaction commits. A local failure (full disk, bad sector, out of
// memory) never becomes a command's outcome: it stops the process.
package state
