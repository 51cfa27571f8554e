package profile

import "github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"

// Request returns r with the profile's settings added.
func (p Profile) Request(r wire.OpenRequest) wire.OpenRequest {
	r.Version, r.KeyWrap, r.TokenMakesIV = wire.Version, p.KeyWrap, p.TokenMakesIV
	r.Private, r.Public = Attributes(p.PrivateKey), Attributes(p.PublicKey)
	for _, name := range p.Throttled {
		code, _ := wire.CodeOf(name) // Read has checked the names
		r.Throttled = append(r.Throttled, code)
	}
	return r
}
