package certificate

import (
	"bytes"
	"encoding/base64"
	"encoding/pem"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// input is the content of a user-supplied file: PEM blocks or one DER value.
type input struct {
	blocks []*pem.Block
	der    []byte
}

// maxWrapped is how many layers of base64 may surround a file. Kubernetes, for example, stores PEM in base64.
const maxWrapped = 2

// readInput reads a file that is DER, PEM, or base64 of either. Unlike pem.Decode it does not skip a damaged block,
// because a partial chain would then look complete.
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
	data = textfile.DecodeUnchecked(data)
	for _, r := range [][2]string{{`\r`, ""}, {`\n`, "\n"}, {"\r\n", "\n"}, {"\r", "\n"}, {"----------BEGIN", "-----\n-----BEGIN"}} {
		data = bytes.ReplaceAll(data, []byte(r[0]), []byte(r[1]))
	}
	lines := bytes.Split(data, []byte("\n"))
	for i := range lines {
		lines[i] = bytes.TrimSpace(lines[i])
	}
	return bytes.Join(lines, []byte("\n"))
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
