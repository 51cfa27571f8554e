package backup

import (
	"fmt"
	"net/url"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Config is the section backup of controller.yaml. It says where backups go and when. Without To there are none on this controller.
type Config struct {
	// Folder for backups, `file:///var/backups/csm`: shared by all controllers, or local and copied elsewhere. Or a bucket,
	// `s3://BUCKET/PREFIX` ([s3.md](../guides/s3.md)). Without it this controller writes no backups.
	To string `yaml:"to"`
	// Object lock for each backup in a bucket.
	Lock s3.Lock `yaml:"lock"`
	// Interval between two backups by the leader, at least 1m. Default: only `csm backup create` makes them.
	Every time.Duration `yaml:"every"`
	// Number of backups to keep; 0 keeps all. The last verified one and locked ones are always kept.
	Keep int `yaml:"keep"`
	// Public keys of age (`age1…`) that can open backups, besides the controllers and the recovery share.
	Recipients []string `yaml:"recipients"`
}

// minEvery is the shortest backup interval. It keeps backups from running back to back.
const minEvery = time.Minute

func (b Config) folder() (string, error) {
	if b.To == "" || s3.IsLocation(b.To) {
		return "", nil
	}
	u, err := url.Parse(b.To)
	if err != nil || u.Scheme != "file" || u.Host != "" || !filepath.IsAbs(u.Path) {
		return "", fmt.Errorf("%.200q is not a folder or a bucket", b.To)
	}
	return filepath.Clean(u.Path), nil
}

// Options converts the section to Options.
func (b Config) Options(access s3.Config, systemID string) (o Options, err error) {
	o = Options{Every: b.Every, Keep: b.Keep, S3: access, SystemID: systemID}
	if s3.IsLocation(b.To) {
		shared, err := s3.Open(access, b.To, b.Lock)
		if err != nil {
			return o, err
		}
		o.Bucket = shared.Sub(systemID, "backups")
	}
	if o.Folder, err = b.folder(); err != nil {
		return o, err
	}
	o.Further, err = ParseRecipients(b.Recipients)
	return o, err
}

// Check reports every problem in the section.
func (b Config) Check(p *config.Problems) {
	if _, err := b.folder(); err != nil {
		p.Add("backup.to", err.Error(), "use file:// and an absolute path, for example file:///var/backups/csm, or s3://BUCKET/PREFIX")
	}
	s3.CheckTarget(p, "backup", b.To, b.Lock)
	if b.Every != 0 && (b.Every < minEvery || b.To == "") {
		p.Add("backup.every", "is of no use as it stands", "name a folder or bucket in backup.to and at least 1m here, or leave it out")
	}
	if b.Keep < 0 {
		p.Add("backup.keep", "is negative", "give the number of backups to keep; 0 keeps all")
	}
	if _, err := ParseRecipients(b.Recipients); err != nil {
		f := fault.From(err)
		p.Add("backup.recipients", f.Message, f.Remedy)
	}
}
