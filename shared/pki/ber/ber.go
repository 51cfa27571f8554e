// Package ber splits values in the Basic Encoding Rules (X.690). Bouncy Castle and streaming encoders write indefinite lengths,
// which encoding/asn1 and cryptobyte refuse.
package ber

import "errors"

// MaxDepth bounds nested values of indefinite length, because each level scans the same bytes once more.
const MaxDepth = 24

// ErrBroken is the only error of this package.
var ErrBroken = errors.New("the ASN.1 structure is broken or cut off")

// Element is one value.
type Element struct {
	Class, Tag  int
	Constructed bool
	// Padded is true if the length has more bytes than it needs.
	Padded bool
	// Body lacks the end-of-contents mark.
	Body, Full []byte
}

// Read returns the first value of data, and what follows it. It refuses tags above 30.
func Read(data []byte) (e Element, rest []byte, err error) { return read(data, 0) }

func read(data []byte, depth int) (e Element, rest []byte, err error) {
	if len(data) < 2 || depth > MaxDepth || data[0]&0x1f == 0x1f {
		return e, nil, ErrBroken
	}
	e.Class, e.Constructed, e.Tag = int(data[0]>>6), data[0]&0x20 != 0, int(data[0]&0x1f)
	if data[1] == 0x80 {
		return readIndefinite(e, data, depth)
	}

	length, head := uint64(data[1]), 2
	if length > 0x80 {
		if head += int(length & 0x7f); head > 6 || head > len(data) {
			return e, nil, ErrBroken
		}
		length = 0
		for _, b := range data[2:head] {
			length = length<<8 | uint64(b)
		}
		e.Padded = data[2] == 0 || length < 0x80
	}
	if length > uint64(len(data)-head) {
		return e, nil, ErrBroken
	}

	end := head + int(length)
	e.Body, e.Full = data[head:end], data[:end]
	return e, data[end:], nil
}

// readIndefinite reads a value up to its end-of-contents mark.
func readIndefinite(e Element, data []byte, depth int) (Element, []byte, error) {
	if !e.Constructed {
		return e, nil, ErrBroken
	}

	for rest := data[2:]; ; {
		if len(rest) >= 2 && rest[0] == 0 && rest[1] == 0 {
			end := len(data) - len(rest)
			e.Body, e.Full = data[2:end], data[:end+2]
			return e, rest[2:], nil
		}
		var err error
		if _, rest, err = read(rest, depth+1); err != nil {
			return e, nil, err
		}
	}
}
