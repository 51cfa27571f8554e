package issuance

import (
	"math/big"
)

// SerialTag is a part of a serial number that the requester's code chooses. The CA's signature covers it, so it links
// certificates even if the ledger loses them. The zero value leaves the serial number as it is.
type SerialTag [6]byte

// A tag follows the time in a serial number, and leaves it 64 random bits.
const serialSize, tagOffset = 20, 6

func (t SerialTag) writeTo(serial *big.Int) {
	if t != (SerialTag{}) {
		b := serial.FillBytes(make([]byte, serialSize))
		copy(b[tagOffset:], t[:])
		serial.SetBytes(b)
	}
}

// TagOf returns the tag of a serial number. That of an untagged one is random or zero.
func TagOf(serial *big.Int) SerialTag {
	if b := serial.Bytes(); len(b) == serialSize {
		return SerialTag(b[tagOffset:])
	}
	return SerialTag{}
}
