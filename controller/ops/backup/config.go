package backup

import (
	"fmt"
	"net/url"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Config is the section backup of controller.yaml. It says where backups go and when. Without To there are none on this controller.
type Config struct {
	// Folder for backups, `file:///var/backups/csm`: shared by all controllers, or local and copied elsewhere. Without it this controller
	// writes no backups.
	To string `yaml:"to"`
	// Interval between two backups by the leader, at least 1m. Default: only `csm backup create` makes them.
	Every time.Duration `yaml:"every"`
	// Number of backups to keep in the folder; 0 keeps all. The last verified one is always kept.
	Keep int `yaml:"keep"`
	// Public keys of age (`age1…`) that can open backups, besides the controllers and the recovery share.
	Recipients []string `yaml:"recipients"`
}

// minEvery is the shortest backup interval. It keeps backups from running back to back.
const minEvery = time.Minute

func (b Config) folder() (string, error) {
	if b.To == "" {
		return "", nil
	}
	u, err := url.Parse(b.To)
	if err != nil || u.Scheme != "file" || u.Host != "" || !filepath.IsAbs(u.Path) {
		return "", fmt.Errorf("%.200q is not a folder", b.To)
	}
	return filepath.Clean(u.Path), nil
}

// Options converts the section to Options.
func (b Config) Options() (o Options, err error) {
	o = Options{Every: b.Every, Keep: b.Keep}
	if o.Folder, err = b.folder(); err != nil {
		return o, err
	}
	o.Further, err = ParseRecipients(b.Recipients)
	return o, err
}

// Check reports every problem in the section.
func (b Config) Check(p *config.Problems) {
	if _, err := b.folder(); err != nil {
		p.Add("backup.to", err.Error(), "use file:// and an absolute path, for example file:///var/backups/csm")
	}
	if b.Every != 0 && (b.Every < minEvery || b.To == "") {
		p.Add("backup.every", "is of no use as it stands", "name a folder in backup.to and at least 1m here, or leave it out")
	}
	if b.Keep < 0 {
		p.Add("backup.keep", "is negative", "give the number of backups to keep; 0 keeps all")
	}
	if _, err := ParseRecipients(b.Recipients); err != nil {
		f := fault.From(err)
		p.Add("backup.recipients", f.Message, f.Remedy)
	}
}
