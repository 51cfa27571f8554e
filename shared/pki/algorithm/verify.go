package algorithm

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
)

// Verify says whether sig is the signature of a public key over a digest, made as crypto.Signer makes it with these options. For a
// post-quantum key the digest is the whole message.
func Verify(public crypto.PublicKey, digest, sig []byte, opts crypto.SignerOpts) bool {
	switch k := public.(type) {
	case *ecdsa.PublicKey:
		return ecdsa.VerifyASN1(k, digest, sig)
	case *rsa.PublicKey:
		if pss, ok := opts.(*rsa.PSSOptions); ok {
			return rsa.VerifyPSS(k, opts.HashFunc(), digest, sig, pss) == nil
		}
		return rsa.VerifyPKCS1v15(k, opts.HashFunc(), digest, sig) == nil
	case *PublicKey:
		return opts.HashFunc() == 0 && k.Verify(digest, sig)
	}
	return false
}
