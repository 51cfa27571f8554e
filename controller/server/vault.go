package server

import (
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultapi"
)

// localVault is this controller's use of Vault, for administrators.
func (s *Server) localVault(kek *keyring.KEK) *vaultapi.Local {
	l := &vaultapi.Local{Controller: s.in.Name, Client: s.vault, KEK: kek, Keyring: s.dom.Keyring, Authorities: s.dom.Authorities,
		Uses: s.uses, Logger: s.log}
	for _, seal := range s.cfg.Seal.All() {
		if seal.Type == "vault" {
			l.SealKey = seal.Name
		}
	}
	return l
}
