package install

import (
	"bytes"
	"encoding/binary"

	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// cutOff reports whether a file is truncated, rather than just unreadable. It goes by the lengths and markers in the
// file itself.
func cutOff(f keystore.Format, data []byte) bool {
	text := bytes.TrimSpace(data)
	switch {
	case len(text) == 0:
		return true
	case f == keystore.PEM:
		last := text[bytes.LastIndexByte(text, '\n')+1:]
		return bytes.Count(data, []byte("-----BEGIN ")) > bytes.Count(data, []byte("-----END ")) ||
			bytes.HasPrefix(last, []byte("-----")) && !bytes.HasSuffix(last, []byte("-----"))
	case data[0] == 0x30: // PKCS#12 is one DER sequence
		return derLength(data) > uint64(len(data))
	case bytes.HasPrefix(data, jksMagic):
		c := cursor{rest: data[len(jksMagic):]}
		c.jks()
		return c.over
	}
	return false
}

// derLength is the length of the first DER element with its header; 0 for the indefinite form of BER.
func derLength(b []byte) uint64 {
	if len(b) < 2 {
		return 2
	}
	n := int(b[1])
	if n < 0x80 {
		return uint64(n) + 2
	}
	n -= 0x80
	switch {
	case n == 0 || n > 4:
		return 0
	case len(b) < 2+n:
		return uint64(2 + n)
	}
	var length [8]byte
	copy(length[8-n:], b[2:2+n])
	return binary.BigEndian.Uint64(length[:]) + uint64(2+n)
}

var jksMagic = []byte{0xfe, 0xed, 0xfe, 0xed}

// cursor skips over the parts of a JKS keystore (sun.security.provider.JavaKeyStore) without decoding them.
type cursor struct {
	rest []byte
	over bool
}

func (c *cursor) take(n uint32) []byte {
	if c.over = c.over || uint64(n) > uint64(len(c.rest)); c.over {
		return make([]byte, 4)
	}
	out := c.rest[:n]
	c.rest = c.rest[n:]
	return out
}

func (c *cursor) number() uint32 { return binary.BigEndian.Uint32(c.take(4)) }

func (c *cursor) text() {
	if n := c.take(2); !c.over {
		c.take(uint32(binary.BigEndian.Uint16(n)))
	}
}

func (c *cursor) jks() {
	c.number() // version
	for entries := c.number(); entries > 0 && !c.over; entries-- {
		kind := c.number()
		c.text()
		c.take(8) // date
		certificates := uint32(1)
		if kind == 1 {
			c.take(c.number())
			certificates = c.number()
		}
		for ; certificates > 0 && !c.over; certificates-- {
			c.text()
			c.take(c.number())
		}
	}
	c.take(20) // digest
}
