package rulescli

import (
	"regexp"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxText is rulebook.MaxText; csm does not link that package.
const maxText = 32 << 10

// readText reads a template or policy as UTF-8. JSON would silently replace the bytes of any other encoding.
func (k kind) readText(s *cli.Session, file string) (string, error) {
	b, err := s.ReadInput(file)
	if err != nil {
		return "", err
	}
	if line := config.NotUTF8(b); line > 0 {
		return "", fault.New(fault.Invalid, "bad-"+k.noun, "%s:%d: this line is not UTF-8", file, line).
			Do("save the file as UTF-8, for example: iconv -f ISO-8859-1 -t UTF-8")
	}
	if !utf8.Valid(b) { // UTF-16, as PowerShell writes it
		if b, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), b); err != nil {
			return "", fault.Wrap(err, fault.Invalid, "bad-"+k.noun, "%s cannot be decoded", file).Do("save the file as UTF-8")
		}
	}
	if len(b) > maxText {
		return "", fault.New(fault.Invalid, "too-large", "%s is larger than the %d KiB of a %s", file, maxText>>10, k.noun).
			Do("split it")
	}
	return string(b), nil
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
