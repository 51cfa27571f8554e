// Package fleetdb reads the rows of nodes, agents, stores and moves for the fleet's command handlers. It also names the
// signals that wake agents' streams. It makes no decisions.
package fleetdb
