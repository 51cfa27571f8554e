package server

import (
	"github.com/cassandra-security-manager/csm/controller/access/ldap"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/lifecycle"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/jit"
	"github.com/cassandra-security-manager/csm/controller/apps/jit/jitapi"
	"github.com/cassandra-security-manager/csm/controller/apps/review"
	"github.com/cassandra-security-manager/csm/controller/apps/review/reviewapi"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

func (s Services) newDatabase() *database.Service {
	directories := map[string]database.Directory{}
	for _, c := range s.Config.LDAP {
		directories[c.Name] = ldap.New(c, s.Env.Clock, s.Env.Logger)
	}
	return database.New(s.Env, database.Deps{Keyring: s.Keyring, Issuance: s.Issuance, TrustDomain: s.Authorities.TrustDomain,
		Directories: directories})
}

func (s Services) bundles() *lifecycle.Service {
	return &lifecycle.Service{Env: s.Env, Database: s.Database, Fleet: s.Fleet, Authorities: s.Authorities, Issuance: s.Issuance,
		Keyring: s.Keyring}
}

func (s Services) temporaryAccess() feature.Feature {
	return jitapi.Feature(jit.Service{Database: s.Database, Bundles: s.bundles()})
}

func (s Services) accessReviews() feature.Feature {
	return reviewapi.Feature(review.Service{Database: s.Database, Bundles: s.bundles()})
}
