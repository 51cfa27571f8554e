// Package record reads the rows of nodes, agents, stores and moves for the handlers of the fleet, and names the signals
// that wake agents' streams. It decides nothing.
package record
