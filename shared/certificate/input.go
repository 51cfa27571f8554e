package certificate

import (
	"bytes"
	"encoding/base64"
	"encoding/pem"
	"unicode/utf16"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// input is the content of a user-supplied file: PEM blocks or one DER value.
type input struct {
	blocks []*pem.Block
	der    []byte
}

// maxWrapped is how many layers of base64 may surround a file. Kubernetes, for example, stores PEM in base64.
const maxWrapped = 2

// readInput detects and decodes the encoding of a file: DER, PEM, or base64 of either, in UTF-8 or UTF-16, with or
// without a byte-order mark. Unlike pem.Decode it does not skip a damaged block, because a partial chain would then
// look complete.
func readInput(data []byte) (input, error) {
	if len(data) > MaxPEM {
		return input{}, fault.New(fault.Invalid, "pem-too-large", "the file is larger than %d bytes", MaxPEM)
	}
	return readAnyInput(data)
}

// readAnyInput is readInput without its limit.
func readAnyInput(data []byte) (input, error) {
	if len(bytes.TrimSpace(data)) == 0 {
		return input{}, fault.New(fault.Invalid, "unknown-format", "it is empty")
	}
	for range maxWrapped + 1 {
		if len(data) > 0 && data[0] == 0x30 && !isText(data) {
			return input{der: data}, nil
		}
		text := plainText(data)
		if bytes.Contains(text, []byte("-----BEGIN")) {
			blocks, err := pemBlocks(text)
			return input{blocks: blocks}, err
		}
		decoded, err := base64.StdEncoding.DecodeString(string(bytes.Join(bytes.Fields(text), nil)))
		if err != nil || len(decoded) == 0 {
			break
		}
		data = decoded
	}
	return input{}, fault.New(fault.Invalid, "unknown-format", "it is neither PEM nor DER")
}

func isText(data []byte) bool {
	for _, c := range data[:min(len(data), 64)] {
		if c < ' ' && c != '\n' && c != '\r' && c != '\t' || c >= 0x7f {
			return false
		}
	}
	return true
}

// plainText removes what editors, shells and copying add to PEM: a byte-order mark, UTF-16, carriage returns, indentation,
// line ends written as \n, and a missing line end between two blocks.
func plainText(data []byte) []byte {
	switch {
	case bytes.HasPrefix(data, []byte{0xff, 0xfe}), len(data) > 1 && data[0] != 0 && data[1] == 0:
		data = fromUTF16(data, 0)
	case bytes.HasPrefix(data, []byte{0xfe, 0xff}), len(data) > 1 && data[0] == 0 && data[1] != 0:
		data = fromUTF16(data, 1)
	}
	data = bytes.TrimPrefix(data, []byte("\xef\xbb\xbf"))
	for _, r := range [][2]string{{`\r`, ""}, {`\n`, "\n"}, {"\r\n", "\n"}, {"\r", "\n"}, {"----------BEGIN", "-----\n-----BEGIN"}} {
		data = bytes.ReplaceAll(data, []byte(r[0]), []byte(r[1]))
	}
	lines := bytes.Split(data, []byte("\n"))
	for i := range lines {
		lines[i] = bytes.TrimSpace(lines[i])
	}
	return bytes.Join(lines, []byte("\n"))
}

// fromUTF16 decodes UTF-16. low is the index of the low byte in each pair.
func fromUTF16(data []byte, low int) []byte {
	units := make([]uint16, 0, len(data)/2)
	for i := 0; i+1 < len(data); i += 2 {
		units = append(units, uint16(data[i+low])|uint16(data[i+1-low])<<8)
	}
	return []byte(string(utf16.Decode(units)))
}

// pemBlocks reads each block, and names the line of one that cannot be read.
func pemBlocks(text []byte) (out []*pem.Block, err error) {
	lines := bytes.Split(text, []byte("\n"))
	for i := 0; i < len(lines); i++ {
		if !bytes.HasPrefix(lines[i], []byte("-----BEGIN ")) {
			continue
		}
		begin := i
		for i++; i < len(lines) && !bytes.HasPrefix(lines[i], []byte("-----")); i++ {
		}
		var block *pem.Block
		if i < len(lines) {
			block, _ = pem.Decode(append(bytes.Join(lines[begin:i+1], []byte("\n")), '\n'))
		}
		if block == nil && bytes.Contains(lines[begin], []byte("PRIVATE KEY")) { // callers want no key here
			if i < len(lines) && bytes.HasPrefix(lines[i], []byte("-----BEGIN ")) {
				i-- // no END line: this is the next block
			}
			continue
		}
		if block == nil {
			return nil, fault.New(fault.Invalid, "bad-pem",
				"the PEM block that begins on line %d (%.60s) is damaged or incomplete", begin+1, lines[begin]).
				Do("copy the whole block again, from its BEGIN line to its END line")
		}
		out = append(out, block)
	}
	return out, nil
}
