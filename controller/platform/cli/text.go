package cli

import (
	"bytes"
	"io"

	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// ReadText is ReadInput for a text file. It returns UTF-8 whose lines end with \n.
func (s *Session) ReadText(path string) ([]byte, error) { return ReadText(s.In, path) }

// ReadText is ReadInput for a text file. It returns UTF-8 whose lines end with \n.
func ReadText(in io.Reader, path string) ([]byte, error) { return ReadTextFile(in, path, maxInput) }

// ReadTextFile is ReadText with another limit, in bytes of the file.
func ReadTextFile(in io.Reader, path string, limit int64) ([]byte, error) {
	data, err := ReadFile(in, path, limit)
	if err != nil {
		return nil, err
	}
	defer clear(data)

	text, err := textfile.Decode(path, data)
	if err != nil {
		return nil, err
	}
	defer clear(text)
	return bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), nil
}

// Password is ReadPassword with the session's stdin.
func (s *Session) Password(path string) ([]byte, error) { return ReadPassword(s.In, path) }

// ReadPassword returns the first line of a file, or of in for "-". It returns nil if path is empty.
func ReadPassword(in io.Reader, path string) ([]byte, error) {
	if path == "" {
		return nil, nil
	}

	data, err := ReadInput(in, path)
	if err != nil {
		return nil, err
	}
	defer clear(data)
	return textfile.Password(path, data)
}

// StdinLines returns the reader that all questions of a command share when stdin is not a terminal.
func (s *Session) StdinLines() *textfile.Lines {
	if s.stdinLines == nil {
		s.stdinLines = textfile.NewLines("-", s.In)
	}
	return s.stdinLines
}
