package ownkey

import (
	"crypto/elliptic"
	"math/big"
	"sync"

	"filippo.io/nistec"
	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/crypto/cryptobyte/asn1"
)

// size is the length of a P-384 coordinate or scalar, in bytes.
const size = 48

// The number of bits in one digit of a scalar. Each extra bit almost doubles a table. The generator's table can be
// larger because all keys share it.
const keyDigit, generatorDigit = 5, 8

// table holds a multiple of one point for each value of each digit of a scalar, lowest digit first. A multiplication
// then costs one addition per digit.
type table struct {
	bits      int
	multiples [][]*nistec.P384Point
}

var generator = sync.OnceValue(func() *table { return multiplesOf(nistec.NewP384Point().SetGenerator(), generatorDigit) })

func newTable(public []byte) *table {
	p, err := nistec.NewP384Point().SetBytes(public)
	if err != nil {
		return nil
	}
	return multiplesOf(p, keyDigit)
}

func multiplesOf(p *nistec.P384Point, bits int) *table {
	t := &table{bits: bits}
	for done := 0; done < 8*size; done += bits {
		multiples := make([]*nistec.P384Point, 1<<bits-1)
		for i := range multiples {
			multiples[i] = p
			p = nistec.NewP384Point().Add(p, multiples[0])
		}
		t.multiples = append(t.multiples, multiples)
	}
	return t
}

// addMultiple adds k times the table's point to sum.
func (t *table) addMultiple(sum *nistec.P384Point, k *big.Int) {
	for place, multiples := range t.multiples {
		var digit uint
		for i := range t.bits {
			digit |= k.Bit(place*t.bits+i) << i
		}
		if digit > 0 {
			sum.Add(sum, multiples[digit-1])
		}
	}
}

var order = elliptic.P384().Params().N

// verify implements ECDSA verification (FIPS 186-5, 6.4.2).
func (t *table) verify(digest, sig []byte) bool {
	if len(digest) == 0 { // crypto/ecdsa refuses it too
		return false
	}

	r, s, ok := parseSignature(sig)
	if !ok || r.Sign() <= 0 || s.Sign() <= 0 || r.Cmp(order) >= 0 || s.Cmp(order) >= 0 {
		return false
	}
	e := new(big.Int).SetBytes(digest[:min(len(digest), size)])
	w := new(big.Int).ModInverse(s, order)
	point := nistec.NewP384Point()
	generator().addMultiple(point, mulModOrder(e, w))
	t.addMultiple(point, mulModOrder(r, w))
	x, err := point.BytesX()
	if err != nil { // the point at infinity
		return false
	}
	v := new(big.Int).SetBytes(x)
	return v.Mod(v, order).Cmp(r) == 0
}

// mulModOrder returns a*b modulo the order of the curve.
func mulModOrder(a, b *big.Int) *big.Int {
	p := new(big.Int).Mul(a, b)
	return p.Mod(p, order)
}

func parseSignature(sig []byte) (r, s *big.Int, ok bool) {
	in, both := cryptobyte.String(sig), cryptobyte.String(nil)
	r, s = new(big.Int), new(big.Int)
	return r, s, in.ReadASN1(&both, asn1.SEQUENCE) && in.Empty() && both.ReadASN1Integer(r) && both.ReadASN1Integer(s) && both.Empty()
}
