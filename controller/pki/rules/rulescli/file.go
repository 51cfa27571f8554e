package rulescli

import (
	"regexp"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// maxText is rulebook.MaxText; csm does not link that package.
const maxText = 32 << 10

// readText reads a template or policy.
func (k kind) readText(s *cli.Session, file string) (string, error) {
	b, err := s.ReadText(file)
	if err != nil {
		return "", err
	}
	if len(b) > maxText {
		return "", fault.New(fault.Invalid, "too-large", "%s is larger than the %d KiB of a %s", file, maxText>>10, k.noun).
			Do("split it")
	}
	return string(b), nil
}

// asRead returns a stored text as readText would return it. A client of the API may have sent a byte-order mark or CRLF.
func asRead(stored string) string {
	return strings.ReplaceAll(string(textfile.DecodeUnchecked([]byte(stored))), "\r\n", "\n")
}

// inFile names the file in the mistakes that a controller found. The controller knows the text only by its name.
func (k kind) inFile(err error, name, file string) error {
	if file == "" || file == "-" || !fault.HasReason(err, "bad-"+k.noun) {
		return err
	}
	f := *fault.From(err)
	f.Message = regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(name)+`:`).ReplaceAllLiteralString(f.Message, file+":")
	return &f
}
