// Package decide chooses the agent's next action for one store, as a pure function of what the agent sees. The same
// decision explains the store's state in the log and in csm-agent status.
package decide
