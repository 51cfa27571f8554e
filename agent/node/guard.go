package node

// requiredProtections returns what the node's cluster must keep.
func (n *Node) requiredProtections() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.target.GetProtection().GetRequired()
}
