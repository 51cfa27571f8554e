package s3

import (
	"fmt"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/encrypt"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Config is the section s3 of controller.yaml. It says how to reach the store, and names no bucket.
type Config struct {
	// Address of the store, `https://s3.eu-west-1.amazonaws.com` or `https://s3.example.net:9000`.
	Endpoint string `yaml:"endpoint"`
	// Region of the buckets. Default: taken from the endpoint, or else asked of the store.
	Region string `yaml:"region"`
	// `true`: the bucket is part of the path, not of the host name. Most stores outside AWS need this. An endpoint with an
	// IP address implies it, and so does a bucket with a dot in its name over HTTPS.
	PathStyle bool `yaml:"path_style"`
	// PEM file with the CA certificates that verify the store's certificate. Default: those of the operating system.
	CA string `yaml:"ca"`
	// Where the access key ID is. Without this, `credentials_file` and `iam_role`, the controller reads `AWS_ACCESS_KEY_ID`,
	// `AWS_SECRET_ACCESS_KEY` and `AWS_SESSION_TOKEN`.
	AccessKey config.Reference `yaml:"access_key"`
	// Where the secret key is. It is read again for each request.
	SecretKey config.Reference `yaml:"secret_key"`
	// File in the format of `~/.aws/credentials`. It is read again for each request.
	CredentialsFile string `yaml:"credentials_file"`
	// Section of `credentials_file`. Default: `default`.
	Profile string `yaml:"profile"`
	// `true`: get credentials from the cloud, for the role of this machine, container or pod. Only then does the controller
	// contact a metadata service.
	IAMRole bool `yaml:"iam_role"`
	// Server-side encryption that each upload asks for: `AES256` or `aws:kms`. Default: the bucket decides.
	Encryption string `yaml:"encryption"`
	// ARN of the key for `encryption: aws:kms`. Default: the key that AWS manages.
	KMSKey string `yaml:"kms_key"`
}

// The values of the header x-amz-server-side-encryption.
const (
	encryptionS3  = "AES256"
	encryptionKMS = "aws:kms"
)

func (c Config) serverSide() (encrypt.ServerSide, error) {
	switch c.Encryption {
	case encryptionS3:
		return encrypt.NewSSE(), nil
	case encryptionKMS:
		return encrypt.NewSSEKMS(c.KMSKey, nil)
	}
	return nil, nil
}

// Check reports every problem in the section. needed says whether another key names a bucket.
func (c Config) Check(p *config.Problems, needed bool) {
	if !needed && c == (Config{}) {
		return
	}
	if u, err := c.endpoint(); err != nil {
		p.Add("s3.endpoint", err.Message, err.Remedy)
	} else if c.CA != "" && u.Scheme == "http" {
		p.Add("s3.ca", "has no effect on an endpoint without TLS", "write https:// in s3.endpoint, or leave s3.ca out")
	}
	if c.Region != "" && !validRegion.MatchString(c.Region) {
		p.Add("s3.region", fmt.Sprintf("%.80q is not a region", c.Region), "for example eu-west-1")
	}
	for _, file := range [][2]string{{"s3.ca", c.CA}, {"s3.credentials_file", c.CredentialsFile}} {
		if file[1] != "" && !filepath.IsAbs(file[1]) {
			p.Add(file[0], "is not an absolute path", "begin the path with /")
		}
	}
	if c.Encryption != "" && c.Encryption != encryptionS3 && c.Encryption != encryptionKMS {
		p.Add("s3.encryption", fmt.Sprintf("%.40q is not a kind of server-side encryption", c.Encryption), "use AES256 or aws:kms")
	} else if c.KMSKey != "" && c.Encryption != encryptionKMS {
		p.Add("s3.kms_key", "has no effect without s3.encryption: aws:kms", "set that, or leave the key out")
	}
	c.checkCredentials(p)
}

var validRegion = regexp.MustCompile(`^[A-Za-z0-9_.-]{1,64}$`)

func (c Config) checkCredentials(p *config.Problems) {
	keys, file := c.AccessKey != "" || c.SecretKey != "", c.CredentialsFile != ""
	if keys && file || c.IAMRole && (keys || file) {
		p.Add("s3", "names more than one source of credentials", "keep one of access_key with secret_key, credentials_file and iam_role")
	}
	check := func(key string, r config.Reference) {
		const forms = "write file:/path, env:NAME or credential:NAME"
		if keys && r == "" {
			p.Add(key, "is missing: access_key and secret_key go together", forms)
		} else if strings.HasPrefix(string(r), "vault:") {
			p.Add(key, "is in Vault, but a restore must work without Vault", forms)
		}
	}
	check("s3.access_key", c.AccessKey)
	check("s3.secret_key", c.SecretKey)
	if c.Profile != "" && !file {
		p.Add("s3.profile", "has no effect without s3.credentials_file", "name that file, or leave the profile out")
	}
}

// CheckHost reads the CA and the credentials. It contacts neither the store nor a metadata service.
func (c Config) CheckHost(p *config.Problems) {
	if c.Endpoint == "" {
		return
	}
	if _, err := c.roots(); err != nil {
		p.Add("s3.ca", fault.From(err).Message, fault.From(err).Remedy)
	}
	if c.IAMRole {
		return
	}
	if _, err := c.readKeys(); err != nil {
		p.Add("s3", fault.From(err).Message, fault.From(err).Remedy)
	}
}

// endpoint never repeats the text in its error, because an address may hold a password.
func (c Config) endpoint() (*url.URL, *fault.Error) {
	const example = "for example https://s3.eu-west-1.amazonaws.com or https://s3.example.net:9000"
	if c.Endpoint == "" {
		return nil, fault.New(fault.Invalid, "s3-no-endpoint", "no S3 store is configured").
			Do("set s3.endpoint in controller.yaml, " + example)
	}
	u, err := url.Parse(c.Endpoint)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || u.User != nil ||
		strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "" {
		return nil, fault.New(fault.Invalid, "s3-bad-endpoint", "the endpoint is not the address of an S3 store").
			Do("write the scheme, the host and the port, without bucket or login: " + example)
	}
	return u, nil
}

// Scheme begins a location in a bucket.
const Scheme = "s3://"

// IsLocation reports whether text is meant as a location in a bucket. It may still be malformed.
func IsLocation(text string) bool { return strings.HasPrefix(strings.ToLower(text), "s3:") }

// ValidLocation reports whether text is a well-formed location in a bucket.
func ValidLocation(text string) bool {
	_, _, err := parseLocation(text)
	return err == nil
}

// maxPath leaves room for CSM's own names in a key of 1024 bytes, and in the location of a backup's record.
const maxPath = 700

// validSegment allows the characters that S3 calls safe, and "=" for partitioned prefixes.
var validSegment = regexp.MustCompile(`^[A-Za-z0-9!_.*'()=-]+$`)

// parseLocation splits s3://BUCKET/PATH. The path may be empty, and has no slash at either end.
func parseLocation(text string) (bucket, path string, err *fault.Error) {
	bad := func(why string) (string, string, *fault.Error) {
		return "", "", fault.New(fault.Invalid, "s3-bad-location", "the location %s", why).
			Do("write s3://BUCKET or s3://BUCKET/PREFIX; the host belongs in s3.endpoint")
	}
	if len(text) < len(Scheme) || !strings.EqualFold(text[:len(Scheme)], Scheme) {
		return bad("does not begin with " + Scheme)
	}
	bucket, path, _ = strings.Cut(text[len(Scheme):], "/")
	if s3utils.CheckValidBucketNameStrict(bucket) != nil {
		return bad("names no valid bucket (3 to 63 lower-case letters, digits, '.' and '-')")
	}
	if path = strings.TrimSuffix(path, "/"); path == "" {
		return bucket, "", nil
	}
	if len(path) > maxPath {
		return bad(fmt.Sprintf("has a prefix of more than %d bytes", maxPath))
	}
	for segment := range strings.SplitSeq(path, "/") {
		if !validSegment.MatchString(segment) || segment == "." || segment == ".." {
			return bad("has an invalid prefix (letters, digits and !_.*'()=- between single slashes)")
		}
	}
	return bucket, path, nil
}

// The modes of object lock.
const (
	Governance = "governance"
	Compliance = "compliance"
)

// Lock is the object lock that each new file gets. The zero value asks for none.
type Lock struct {
	// `governance`: a user with a special permission can end the lock early. `compliance`: no user can. The bucket must
	// have object lock enabled.
	Mode string `yaml:"mode"`
	// How long a file stays locked after it was written, 1m to 100y, for example `30d`.
	Period time.Duration `yaml:"period"`
}

const maxLockPeriod = 36525 * 24 * time.Hour

// CheckTarget reports the problems of the keys to and lock of a section.
func CheckTarget(p *config.Problems, section, to string, lock Lock) {
	if _, _, err := parseLocation(to); IsLocation(to) && err != nil {
		p.Add(section+".to", err.Message, err.Remedy)
	}
	switch {
	case lock == Lock{}:
	case !IsLocation(to):
		p.Add(section+".lock", "needs a bucket", "write s3://BUCKET/PREFIX in "+section+".to, or leave the lock out")
	case lock.Mode != Governance && lock.Mode != Compliance:
		p.Add(section+".lock.mode", fmt.Sprintf("%.40q is not a mode of object lock", lock.Mode), "use governance or compliance")
	case lock.Period < time.Minute || lock.Period > maxLockPeriod:
		p.Add(section+".lock.period", "is not between 1m and 100y", "for example 30d")
	}
}
