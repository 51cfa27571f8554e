package issuanceapi

import (
	"context"
	"crypto/rand"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// packKeystore puts a taken key and its chain into a PKCS#12 file, which a browser cannot make. The controller chooses
// the password, because a request that waits for approval is stored and so must hold no secret.
func (s *api) packKeystore(ctx context.Context, out *TakenKey, keyDER []byte) error {
	key, err := certificate.ParseKey(keyDER)
	if err != nil {
		return err
	}
	chain, err := s.exported(ctx, out.Certificate, ExportBody{})
	if err != nil {
		return err
	}
	out.KeystorePassword = rand.Text()
	contents := keystore.Contents{Certificates: chain, Key: key, Password: []byte(out.KeystorePassword)}
	out.Keystore, err = contents.Encode(keystore.FilePKCS12)
	return err
}
