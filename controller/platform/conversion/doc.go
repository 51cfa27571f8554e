// Package conversion raises a stored state to state.Floor, once. It owns what CSM knows of states below the floor.
//
// The steps are the SQL that each module declared when it was released, and the audit rules in this package. Neither
// ever changes. Only the tail of the log goes through today's handlers. The work is one transaction on a private copy,
// so a failure or a kill leaves the original as it was.
package conversion
