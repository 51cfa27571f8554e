package server

import "github.com/cassandra-security-manager/csm/controller/platform/feature"

// NewVaultKeys is for the tests that need package resttest, which imports this one.
var NewVaultKeys = newVaultKeys

// AuthorityLoops are the background loops of the authorities.
func (s Services) AuthorityLoops() []feature.Loop { return s.authority().Loops }
