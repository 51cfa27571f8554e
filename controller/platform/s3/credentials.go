package s3

import (
	"cmp"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"gopkg.in/ini.v1"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// provider supplies credentials from the one configured source. It never falls back to another, or to anonymous access.
type provider struct {
	config Config
	role   *credentials.IAM
}

func newProvider(c Config) provider {
	if !c.IAMRole {
		return provider{config: c}
	}
	// The store's client will not do: it may trust only the store's private CA.
	return provider{role: &credentials.IAM{Region: c.Region, Client: &http.Client{Timeout: 10 * time.Second}}}
}

// IsExpired makes the client read keys again for each request, so that they can be replaced without a restart.
func (p provider) IsExpired() bool { return p.role == nil || p.role.IsExpired() }

func (p provider) Retrieve() (credentials.Value, error) { return p.RetrieveWithCredContext(nil) }

func (p provider) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	if p.role == nil {
		return p.config.readKeys()
	}
	v, err := p.role.RetrieveWithCredContext(cc)
	if err != nil {
		return v, fault.Wrap(err, fault.Unavailable, "s3-no-role", "the cloud supplied no credentials for S3").
			Do("attach a role to this machine or pod, or replace s3.iam_role with keys")
	}
	return v, nil
}

func (c Config) readKeys() (v credentials.Value, err error) {
	source := "the environment (AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY)"
	switch {
	case c.AccessKey != "":
		source = string(c.AccessKey) + " or " + string(c.SecretKey)
		if v.AccessKeyID, err = resolve(c.AccessKey); err == nil {
			v.SecretAccessKey, err = resolve(c.SecretKey)
		}
	case c.CredentialsFile != "":
		profile := cmp.Or(c.Profile, "default")
		source = "the section [" + profile + "] of " + c.CredentialsFile
		v, err = readProfile(c.CredentialsFile, profile)
	default:
		v = credentials.Value{AccessKeyID: os.Getenv("AWS_ACCESS_KEY_ID"), SecretAccessKey: os.Getenv("AWS_SECRET_ACCESS_KEY"),
			SessionToken: os.Getenv("AWS_SESSION_TOKEN")}
	}
	if err == nil && (v.AccessKeyID == "" || v.SecretAccessKey == "") {
		err = fault.New(fault.Invalid, "s3-no-credentials", "the access key or the secret key for S3 is missing in %s", source).
			Do("put both there, or choose another source: s3.access_key with s3.secret_key, s3.credentials_file or s3.iam_role")
	}
	v.SignerType = credentials.SignatureV4
	return v, err
}

func resolve(r config.Reference) (string, error) {
	b, err := r.Resolve()
	return strings.TrimSpace(string(b)), err
}

// readProfile reads only keys. The library's reader would also run credential_process, and quote lines in its errors.
func readProfile(path, profile string) (credentials.Value, error) {
	text, err := config.Reference("file:" + path).Resolve()
	if err != nil {
		return credentials.Value{}, err
	}
	file, err := ini.LoadSources(ini.LoadOptions{InsensitiveKeys: true, SpaceBeforeInlineComment: true}, text)
	if err != nil {
		return credentials.Value{}, fault.New(fault.Invalid, "s3-bad-credentials-file", "%s is not an AWS credentials file", path).
			Do("write the lines [default], aws_access_key_id = … and aws_secret_access_key = …")
	}
	section := file.Section(profile)
	return credentials.Value{AccessKeyID: section.Key("aws_access_key_id").Value(),
		SecretAccessKey: section.Key("aws_secret_access_key").Value(), SessionToken: section.Key("aws_session_token").Value()}, nil
}
