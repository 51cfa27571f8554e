package validation

import (
	"fmt"
	"slices"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
)

// reasons are the bits of ReasonFlags (RFC 5280, 4.2.1.13) for which certificates are revoked.
type reasons uint16

const allReasons reasons = 1<<9 - 1 - 1 // bits 1 to 8; bit 0 is unused

// distributionPoint is a place where a CA publishes some of its revocations (RFC 5280, 4.2.1.13).
type distributionPoint struct {
	names   []generalName
	reasons reasons
	issuers []generalName // cRLIssuer: the signer of the list when it is not the CA
}

func (c *Certificate) readPoints(in cryptobyte.String) error {
	var body cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !in.Empty() || body.Empty() {
		return errEncoding
	}
	for !body.Empty() {
		var one, name, issuers cryptobyte.String
		var named, reasoned, issued bool
		if !body.ReadASN1(&one, cbasn1.SEQUENCE) || !one.ReadOptionalASN1(&name, &named, cbasn1.Tag(0).ContextSpecific().Constructed()) {
			return errEncoding
		}
		p, ok := distributionPoint{reasons: allReasons}, true
		if tag := cbasn1.Tag(1).ContextSpecific(); one.PeekASN1Tag(tag) {
			var bits uint16
			bits, ok = readBits(&one, tag)
			p.reasons, reasoned = reasons(bits)&allReasons, true
		}
		if !ok || !one.ReadOptionalASN1(&issuers, &issued, cbasn1.Tag(2).ContextSpecific().Constructed()) || !one.Empty() {
			return errEncoding
		}
		if !named && !issued {
			return fmt.Errorf("a distribution point has neither a name nor an issuer (reasons: %t)", reasoned)
		}
		var err error
		if issued {
			if p.issuers, err = readGeneralNames(issuers); err != nil {
				return err
			}
		}
		if named {
			if p.names, err = readPointName(name, p.issuer(c.Issuer)); err != nil {
				return err
			}
		}
		c.points = append(c.points, p)
	}
	return nil
}

// issuer is the signer of the list of a distribution point.
func (p distributionPoint) issuer(ca Name) Name {
	for _, n := range p.issuers {
		if n.kind == directoryName {
			return n.dir
		}
	}
	return ca
}

// readPointName reads a DistributionPointName. A relative name is appended to issuer.
func readPointName(in cryptobyte.String, issuer Name) ([]generalName, error) {
	var body cryptobyte.String
	if in.PeekASN1Tag(cbasn1.Tag(0).ContextSpecific().Constructed()) {
		if !in.ReadASN1(&body, cbasn1.Tag(0).ContextSpecific().Constructed()) || !in.Empty() {
			return nil, errEncoding
		}
		return readGeneralNames(body)
	}
	if !in.ReadASN1(&body, cbasn1.Tag(1).ContextSpecific().Constructed()) || !in.Empty() {
		return nil, errEncoding
	}
	name, ok := issuer.with(body)
	if !ok {
		return nil, errEncoding
	}
	return []generalName{{kind: directoryName, dir: name}}, nil
}

func shareName(a, b []generalName) bool {
	return slices.ContainsFunc(a, func(x generalName) bool {
		return slices.ContainsFunc(b, func(y generalName) bool { return sameName(x, y) })
	})
}
