package ceremony

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// generate makes the keys of a root in memory.
func (p *Plan) generate() (s certificate.Signing, err error) {
	if s.Key, err = algorithm.Generate(p.Root.Algorithm, rand.Reader); err == nil && p.hybrid() {
		s.Alternative, err = algorithm.Generate(p.Root.SecondAlgorithm, rand.Reader)
	}
	return s, err
}

func hashOf(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}
