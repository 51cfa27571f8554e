package ownkey

import (
	"crypto/elliptic"
	"math/big"
	"sync"

	"filippo.io/nistec"
	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/crypto/cryptobyte/asn1"
)

// size of a coordinate and of a scalar of P-384, in bytes.
const size = 48

// Bits in a digit of a scalar. One more doubles a table, and all keys share that of the generator.
const keyDigit, generatorDigit = 5, 8

// table holds a multiple of one point for each value of each digit of a scalar, the lowest first: multiplying is then adding one entry
// for each digit.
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

// add adds k times its point to sum.
func (t *table) add(sum *nistec.P384Point, k *big.Int) {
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

// verify is ECDSA's (FIPS 186-5, 6.4.2).
func (t *table) verify(digest, sig []byte) bool {
	r, s, ok := parse(sig)
	if !ok || r.Sign() <= 0 || s.Sign() <= 0 || r.Cmp(order) >= 0 || s.Cmp(order) >= 0 {
		return false
	}
	e := new(big.Int).SetBytes(digest[:min(len(digest), size)])
	w := new(big.Int).ModInverse(s, order)
	point := nistec.NewP384Point()
	generator().add(point, scalar(e, w))
	t.add(point, scalar(r, w))
	x, err := point.BytesX()
	if err != nil { // the point at infinity
		return false
	}
	v := new(big.Int).SetBytes(x)
	return v.Mod(v, order).Cmp(r) == 0
}

// scalar is a*b modulo the order of the curve.
func scalar(a, b *big.Int) *big.Int {
	p := new(big.Int).Mul(a, b)
	return p.Mod(p, order)
}

func parse(sig []byte) (r, s *big.Int, ok bool) {
	in, both := cryptobyte.String(sig), cryptobyte.String(nil)
	r, s = new(big.Int), new(big.Int)
	return r, s, in.ReadASN1(&both, asn1.SEQUENCE) && in.Empty() && both.ReadASN1Integer(r) && both.ReadASN1Integer(s) && both.Empty()
}
