package probe

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/netip"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
)

// The internode handshake (org.apache.cassandra.net.HandshakeProtocol, messaging versions 12 and later).
const (
	magic = 0xCA552DFA
	// flags select a messaging connection for small messages with CRC framing. They request version 12 (4.0) but accept
	// only 200, which no release has. Cassandra therefore answers with its versions and closes without registering a
	// link.
	flags = uint32(2 | 2<<4 | 12<<8 | 200<<16 | 200<<24)
	// acceptSize is the length of Cassandra's answer: max version, version used, CRC.
	acceptSize = 12
)

// crcSeed is what Cassandra feeds its CRC32 first (org.apache.cassandra.net.Crc.CRC32_INIT_BYTES...).
var crcSeed = crc32.ChecksumIEEE([]byte{0xFA, 0x2D, 0x55, 0xCA})

func checksum(b []byte) uint32 { return crc32.Update(crcSeed, crc32.IEEETable, b) }

// initiateFrame is the first message of an internode connection that comes from sender.
func initiateFrame(sender netip.AddrPort) []byte {
	addr := sender.Addr().Unmap().AsSlice()
	b := binary.BigEndian.AppendUint32(nil, magic)
	b = binary.BigEndian.AppendUint32(b, flags)
	b = append(b, byte(len(addr)+2))
	b = append(b, addr...)
	b = binary.BigEndian.AppendUint16(b, sender.Port())
	return binary.BigEndian.AppendUint32(b, checksum(b))
}

// parseAccept checks Cassandra's answer and returns the two versions it names.
func parseAccept(b []byte) (maximum, use int32, err error) {
	if len(b) != acceptSize {
		return 0, 0, fmt.Errorf("an Accept frame has %d bytes, not %d", acceptSize, len(b))
	}
	if got, want := binary.BigEndian.Uint32(b[8:]), checksum(b[:8]); got != want {
		return 0, 0, fmt.Errorf("not an Accept frame: checksum %08x, expected %08x", got, want)
	}
	return int32(binary.BigEndian.Uint32(b)), int32(binary.BigEndian.Uint32(b[4:])), nil
}

// Greet sends the internode greeting over c, and returns nil if Cassandra answers it.
func Greet(c net.Conn) error {
	_, err := initiate(c)
	return err
}

// initiate names the dialled node itself as the sender. With internode_encryption: dc or rack, Cassandra asks its snitch about the
// sender, and PropertyFileSnitch closes the connection of one that it does not know.
func initiate(c net.Conn) (string, error) {
	node, ok := c.RemoteAddr().(*net.TCPAddr)
	if !ok {
		return "", fmt.Errorf("no TCP address: %v", c.RemoteAddr())
	}
	if _, err := c.Write(initiateFrame(node.AddrPort())); err != nil {
		return "", readAlert(c, err)
	}
	b := make([]byte, acceptSize)
	if _, err := io.ReadFull(c, b); err != nil {
		return "", err
	}
	maximum, use, err := parseAccept(b)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("Accept frame, messaging version %d of at most %d", use, maximum), nil
}

// options sends OPTIONS to the CQL port and describes the answer.
func options(c net.Conn) (string, error) {
	answer, err := cql.Ask(c)
	var op *net.OpError
	if errors.As(err, &op) && op.Op == "write" {
		err = readAlert(c, err)
	}
	return answer, err
}

// readAlert returns the alert that the peer sent before it closed, if any, and otherwise the write error.
func readAlert(c net.Conn, write error) error {
	if _, err := c.Read(make([]byte, 1)); err != nil && isRemote(err) {
		return err
	}
	return write
}
