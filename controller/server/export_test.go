package server

import "github.com/cassandra-security-manager/csm/controller/platform/feature"

// AuthorityLoops are the background loops of the authorities.
func (s Services) AuthorityLoops() []feature.Loop { return s.authority().Loops }
