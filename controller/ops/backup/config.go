package backup

import (
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Config is the section backup of controller.yaml. It says where backups go and when.
type Config struct {
	// Folder for backups, `file:///var/backups/csm`: shared by all controllers, or local and copied elsewhere. Or a bucket,
	// `s3://BUCKET/PREFIX` ([backup.md](../guides/backup.md#back-up-to-s3)). Without it, `csm backup settings` decides.
	To string `yaml:"to"`
	// Folders and buckets from which an administrator can choose, in the web interface or with `csm backup settings`.
	Destinations []string `yaml:"destinations"`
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

const folderScheme = "file://"

// DefaultConfig offers the folder that the packages create.
func DefaultConfig() Config {
	return Config{Keep: 30, Destinations: []string{"file:///var/backups/csm"}}
}

// UsesBucket reports whether the section names a bucket.
func (b Config) UsesBucket() bool {
	return s3.IsLocation(b.To) || slices.ContainsFunc(b.Destinations, s3.IsLocation)
}

// NormalLocation gives all spellings of a folder or bucket one form. It returns any other text unchanged.
func NormalLocation(to string) string {
	if scheme, rest, _ := strings.Cut(to, "://"); strings.EqualFold(scheme, "s3") {
		return s3.Scheme + strings.TrimSuffix(rest, "/")
	}
	if path := strings.TrimPrefix(to, folderScheme); filepath.IsAbs(path) {
		return folderScheme + filepath.Clean(path)
	}
	return to
}

func folderOf(to string) (string, error) {
	if to == "" || s3.IsLocation(to) {
		return "", nil
	}
	u, err := url.Parse(to)
	if err != nil || u.Scheme != "file" || u.Host != "" || !filepath.IsAbs(u.Path) {
		return "", fmt.Errorf("%.200q is not a folder or a bucket", to)
	}
	return filepath.Clean(u.Path), nil
}

// Place is a folder or a bucket. To is its NormalLocation.
type Place struct {
	To, Folder string
	Bucket     *s3.Bucket
}

func (b Config) open(to string, access s3.Config, systemID string) (Place, error) {
	if !s3.IsLocation(to) {
		path, err := folderOf(to)
		return Place{To: NormalLocation(path), Folder: path}, err
	}
	shared, err := s3.Open(access, to, b.Lock)
	if err != nil {
		return Place{}, err
	}
	return Place{To: NormalLocation(to), Bucket: shared.Sub(systemID, "backups")}, nil
}

// Locations returns where this controller may write backups.
func (b Config) Locations() []string {
	if b.To != "" {
		return []string{b.To}
	}
	return b.Destinations
}

// Options converts the section to Options.
func (b Config) Options(access s3.Config, systemID string) (o Options, err error) {
	o = Options{Every: b.Every, Keep: b.Keep, S3: access, SystemID: systemID}
	for _, to := range b.Locations() {
		p, err := b.open(to, access, systemID)
		if err != nil {
			return o, err
		}
		if o.Choices = append(o.Choices, p); b.To != "" {
			o.To, o.Folder, o.Bucket = p.To, p.Folder, p.Bucket
		}
	}
	o.Further, err = ParseRecipients(b.Recipients)
	return o, err
}

// Check reports every problem in the section.
func (b Config) Check(p *config.Problems) {
	const forms = "use file:// and an absolute path, for example file:///var/backups/csm, or s3://BUCKET/PREFIX"
	if _, err := folderOf(b.To); err != nil {
		p.Add("backup.to", err.Error(), forms)
	}
	locked := b.To
	for i, to := range b.Destinations {
		if path, _ := folderOf(to); path == "" && !s3.ValidLocation(to) {
			p.Add("backup.destinations", fmt.Sprintf("entry %d is not a folder or a bucket", i+1), forms)
		} else if path == "" && locked == "" {
			locked = to
		}
	}
	s3.CheckTarget(p, "backup", locked, b.Lock)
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
