package textfile

import (
	"bufio"
	"cmp"
	"io"

	"golang.org/x/text/transform"
)

// maxLine limits a line of a stream, in bytes.
const maxLine = 4096

// Lines reads passwords and other answers from a pipe, one a line. It does not wait for the end of the stream, because
// the writer may need a command's output for its next line. It reads ahead, so a stream can have only one Lines.
type Lines struct {
	name    string
	scanner *bufio.Scanner
	number  int
}

// NewLines decodes a stream as Decode decodes a file.
func NewLines(name string, in io.Reader) *Lines {
	scanner := bufio.NewScanner(transform.NewReader(in, newDecoder()))
	scanner.Buffer(nil, maxLine)
	return &Lines{name: name, scanner: scanner}
}

// Next returns the next line without its line end. The error is io.EOF after the last line, an *Error for a line that
// is not text or has U+FFFD, or bufio.ErrTooLong.
func (l *Lines) Next() (string, error) {
	if !l.scanner.Scan() {
		return "", cmp.Or(l.scanner.Err(), io.EOF)
	}
	l.number++

	line := l.scanner.Bytes()
	if hasZeroByte(line) || isDamaged(line) {
		return "", errNotText(l.name, l.number)
	}
	return string(firstLine(line)), nil
}
