package issuance

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"encoding/binary"
	"sync"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
)

// shape is a hash of a leaf without the values that change at each renewal: serial number, CRL shard, validity, public
// key and its identifier, and the second signature. It does include their encoding and length. leafSpec checks those
// values for every leaf.
type shape [sha256.Size]byte

// oidSecondSignature is altSignatureValue (X.509 of 2019, 9.8.4).
var oidSecondSignature = asn1.ObjectIdentifier{2, 5, 29, 74}

// shapeOf returns the shape of c. ok is false if c is not structured like our leaves.
func shapeOf(c *x509.Certificate) (s shape, ok bool) {
	if len(c.SubjectKeyId) == 0 {
		return s, false
	}
	var in, version, serial, signature, issuer, validity, subject, key, keyAlgorithm cryptobyte.String
	in = c.RawTBSCertificate
	if !in.ReadASN1(&in, cbasn1.SEQUENCE) || !in.ReadASN1Element(&version, cbasn1.Tag(0).ContextSpecific().Constructed()) ||
		!in.ReadASN1(&serial, cbasn1.INTEGER) || !in.ReadASN1Element(&signature, cbasn1.SEQUENCE) ||
		!in.ReadASN1Element(&issuer, cbasn1.SEQUENCE) ||
		!in.ReadASN1(&validity, cbasn1.SEQUENCE) || !in.ReadASN1Element(&subject, cbasn1.SEQUENCE) ||
		!in.ReadASN1(&key, cbasn1.SEQUENCE) || !key.ReadASN1Element(&keyAlgorithm, cbasn1.SEQUENCE) {
		return s, false
	}
	var dates [2]cryptobyte.String
	var tags [2]cbasn1.Tag
	for i := range dates {
		if !validity.ReadAnyASN1(&dates[i], &tags[i]) {
			return s, false
		}
	}
	if last := c.Extensions[len(c.Extensions)-1]; last.Id.Equal(oidSecondSignature) {
		in = bytes.TrimSuffix(in, last.Value)
	}
	extensions := bytes.ReplaceAll(in, c.SubjectKeyId, nil)
	for _, url := range c.CRLDistributionPoints {
		extensions = bytes.ReplaceAll(extensions, []byte(url), nil)
	}
	h := sha256.New()
	sizes := []byte{byte(tags[0]), byte(len(dates[0])), byte(tags[1]), byte(len(dates[1])), byte(len(c.SubjectKeyId))}
	sizes = binary.BigEndian.AppendUint32(sizes, uint32(len(key)))
	for _, part := range [][]byte{sizes, version, signature, issuer, subject, keyAlgorithm, extensions} {
		h.Write(binary.BigEndian.AppendUint32(nil, uint32(len(part))))
		h.Write(part)
	}
	return shape(h.Sum(nil)), true
}

// maxShapes limits the cache to about 2 MB, which is enough for all nodes and applications of a large system.
const maxShapes = 50_000

// shapeCache holds the shapes that passed the lints.
type shapeCache struct {
	mu   sync.Mutex
	good map[shape]struct{}
}

func (s *shapeCache) contains(x shape) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.good[x]
	return ok
}

func (s *shapeCache) add(x shape) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.good == nil || len(s.good) >= maxShapes {
		s.good = map[shape]struct{}{}
	}
	s.good[x] = struct{}{}
}
