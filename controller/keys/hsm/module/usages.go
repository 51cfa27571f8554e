//go:build cgo

package module

import (
	"slices"

	"github.com/miekg/pkcs11"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
)

// Usages that CSM does not need. PKCS#11 leaves their defaults to the token, and some tokens grant all of them.
var (
	unusedByPrivate = []uint{pkcs11.CKA_DECRYPT, pkcs11.CKA_UNWRAP, pkcs11.CKA_DERIVE, pkcs11.CKA_SIGN_RECOVER}
	unusedByPublic  = []uint{pkcs11.CKA_ENCRYPT, pkcs11.CKA_WRAP, pkcs11.CKA_DERIVE, pkcs11.CKA_VERIFY_RECOVER}
	unusedBySecret  = []uint{pkcs11.CKA_WRAP, pkcs11.CKA_UNWRAP, pkcs11.CKA_DERIVE, pkcs11.CKA_SIGN, pkcs11.CKA_VERIFY}
)

// deniedUsages returns attributes that set the usages to false, except those that the profile mentions.
func deniedUsages(usages []uint, profile []wire.Attribute) (out []*pkcs11.Attribute) {
	for _, usage := range usages {
		if !slices.ContainsFunc(profile, func(a wire.Attribute) bool { return a.Type == usage }) {
			out = append(out, pkcs11.NewAttribute(usage, false))
		}
	}
	return out
}

// templateRefused reports whether the token rejected an attribute of a new key. Some reject a usage that the kind of key
// cannot have, even if it is false.
func templateRefused(err error) bool {
	return err != nil && slices.Contains([]uint{pkcs11.CKR_ATTRIBUTE_TYPE_INVALID, pkcs11.CKR_ATTRIBUTE_VALUE_INVALID,
		pkcs11.CKR_ATTRIBUTE_READ_ONLY, pkcs11.CKR_TEMPLATE_INCONSISTENT}, codeOf(err))
}

// denyUsages removes usages from a key one at a time, for a token that rejected them in the template.
func (t *token) denyUsages(s pkcs11.SessionHandle, key pkcs11.ObjectHandle, usages []*pkcs11.Attribute) {
	for _, usage := range usages {
		_ = t.ctx.SetAttributeValue(s, key, []*pkcs11.Attribute{usage}) // fails for usages that the token does not know
	}
}
