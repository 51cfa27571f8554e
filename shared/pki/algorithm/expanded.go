package algorithm

import (
	"bytes"
	"crypto/sha3"
	"math/bits"
)

// shape holds the parameters that determine the layout of an expanded ML-DSA private key (FIPS 204, table 1).
type shape struct{ k, l, eta int }

// The ring of ML-DSA: polynomials of 256 coefficients modulo 8380417, of which t0 holds the lower 13 bits.
const (
	modulus = 8380417
	lower   = 13
)

type polynomial [256]uint32

// consistent reports whether the parts of an expanded key (FIPS 204, algorithm 24) match. It checks the hash of the
// public key, the range of the secret vectors, and t0, which is derived from them. A test signature would not do: a key
// with a wrong t0 signs correctly most of the time. circl cannot check it: it computes t0 for the public key, but discards it.
func (s shape) consistent(raw, public []byte) bool {
	const head = 32 + 32 + 64
	if hash := sha3.SumSHAKE256(public, 64); !bytes.Equal(hash, raw[64:head]) {
		return false
	}
	width := bits.Len(uint(2 * s.eta))
	rest := raw[head:]
	secret := make([]polynomial, s.l+s.k) // s1, then s2
	for i := range secret {
		for j, v := range unpack(rest, width) {
			if v > uint32(2*s.eta) {
				return false
			}
			secret[i][j] = (uint32(s.eta) + modulus - v) % modulus
		}
		rest = rest[32*width:]
	}
	for i := range s.l {
		secret[i].transform()
	}
	for row := range s.k {
		var t polynomial
		for column := range s.l {
			a := sample(raw[:32], byte(column), byte(row))
			for j := range t {
				t[j] = (t[j] + times(a[j], secret[column][j])) % modulus
			}
		}
		t.back()
		for j, v := range unpack(rest, lower) {
			if full := (t[j] + secret[s.l+row][j]) % modulus; (full+v-1<<(lower-1))&(1<<lower-1) != 0 {
				return false
			}
		}
		rest = rest[32*lower:]
	}
	return true
}

// unpack reads 256 numbers of width bits each, least significant bit first.
func unpack(b []byte, width int) (out polynomial) {
	for i := range out {
		for j := range width {
			at := i*width + j
			out[i] |= uint32(b[at/8]>>(at%8)&1) << j
		}
	}
	return out
}

func times(a, b uint32) uint32 { return uint32(uint64(a) * uint64(b) % modulus) }

// sample draws an entry of the matrix A, already transformed (FIPS 204, algorithm 30).
func sample(seed []byte, column, row byte) (out polynomial) {
	h := sha3.NewSHAKE128()
	_, _ = h.Write(append(bytes.Clone(seed), column, row))
	var b [3]byte
	for n := 0; n < len(out); {
		_, _ = h.Read(b[:])
		if v := uint32(b[0]) | uint32(b[1])<<8 | uint32(b[2]&0x7f)<<16; v < modulus {
			out[n] = v
			n++
		}
	}
	return out
}

// roots are the powers of 1753 in the order that the transforms take them (FIPS 204, appendix B).
var roots = func() (out polynomial) {
	power := uint32(1)
	for i := range out {
		out[bits.Reverse8(uint8(i))] = power
		power = times(power, 1753)
	}
	return out
}()

// transform is NTT (FIPS 204, algorithm 41).
func (p *polynomial) transform() {
	root := 0
	for half := 128; half > 0; half /= 2 {
		for start := 0; start < len(p); start += 2 * half {
			root++
			for j := start; j < start+half; j++ {
				t := times(roots[root], p[j+half])
				p[j], p[j+half] = (p[j]+t)%modulus, (p[j]+modulus-t)%modulus
			}
		}
	}
}

// back undoes transform (FIPS 204, algorithm 42).
func (p *polynomial) back() {
	root := 256
	for half := 1; half < len(p); half *= 2 {
		for start := 0; start < len(p); start += 2 * half {
			root--
			for j := start; j < start+half; j++ {
				t := p[j]
				p[j], p[j+half] = (t+p[j+half])%modulus, times(roots[root], p[j+half]+modulus-t)
			}
		}
	}
	for j := range p {
		p[j] = times(p[j], 8347681)
	}
}
