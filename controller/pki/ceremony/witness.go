package ceremony

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// WitnessKey is the public key of a witness, as base64 of its SubjectPublicKeyInfo.
type WitnessKey struct{ crypto.PublicKey }

// UnmarshalText parses the key, which may be wrapped over several lines.
func (k *WitnessKey) UnmarshalText(text []byte) error {
	spki, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(string(text)), ""))
	if err == nil {
		k.PublicKey, err = certificate.ParsePublicKey(spki)
	}
	if err == nil {
		err = algorithm.CheckTLS(k.PublicKey) // a classical key: its line has to fit on paper
	}
	if err == nil {
		err = algorithm.CheckFloor(k.PublicKey)
	}
	if err != nil {
		return fault.New(fault.Invalid, "bad-plan", "this is no key of a witness").Do("copy the line that `csm ca ceremony witness` printed")
	}
	return nil
}

func (w Witnesses) names() []string { return slices.Sorted(maps.Keys(w.Keys)) }

// Witness holds the private key of a witness.
type Witness struct {
	Name string
	Key  crypto.Signer
}

// witnessMark starts the first line of a witness's key file.
const witnessMark = "# Private key of the witness "

// NewWitness creates a key. The witness keeps file; line goes under witnesses.keys in the plan.
func NewWitness(name string) (file []byte, line string, err error) {
	if err := resource.CheckID("person", name); err != nil {
		return nil, "", err
	}
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		return nil, "", err
	}
	pem, err := certificate.EncodeKeyPEM(key)
	if err != nil {
		return nil, "", err
	}
	spki, err := certificate.EncodePublicKey(key.Public())
	return append([]byte(witnessMark+name+"\n"), pem...), name + ": " + base64.StdEncoding.EncodeToString(spki), err
}

// ReadWitness reads a key file and finds its witness by the public keys in the plan.
func (p *Plan) ReadWitness(file []byte) (Witness, error) {
	key, err := certificate.DecodeKeyPEM(file)
	if err != nil {
		return Witness{}, err
	}
	for name, k := range p.Witnesses.Keys {
		if certificate.SameKey(k.PublicKey, key.Public()) {
			return Witness{name, key}, nil
		}
	}
	return Witness{}, fault.New(fault.Refused, "no-witness", "this key belongs to no witness of the plan").
		Do("bring the file that `csm ca ceremony witness` wrote when the plan was made")
}

// checkSignature verifies a signature over a message by a key of any kind.
func checkSignature(key crypto.PublicKey, message, signature []byte) bool {
	if k, ok := key.(*algorithm.PublicKey); ok {
		return k.Verify(message, signature)
	}
	by, err := algorithm.Signature(key)
	return err == nil && (&x509.Certificate{PublicKey: key}).CheckSignature(by, message, signature) == nil
}
