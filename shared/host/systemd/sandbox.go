package systemd

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/config"
)

// listEntry is one path in a list of `systemctl show`, which quotes those with spaces.
var listEntry = regexp.MustCompile(`"[^"]*"|\S+`)

// CheckWritable reports a folder that the unit's sandbox keeps the service from writing, with the lines that allow it.
func (u Unit) CheckWritable(p *config.Problems, key, folder string) {
	if lines := u.linesToWrite(folder); len(lines) > 0 {
		p.Add(key, fmt.Sprintf("the sandbox of %s does not let it write to %s", u["Id"], folder),
			fmt.Sprintf("run `systemctl edit %s`, add `%s` under [Service], and restart it", u["Id"], strings.Join(lines, "` and `")))
	}
}

func (u Unit) linesToWrite(folder string) (lines []string) {
	if u["ProtectSystem"] != "strict" || !filepath.IsAbs(folder) {
		return nil
	}
	under := func(roots ...string) bool {
		return slices.ContainsFunc(roots, func(root string) bool {
			rel, err := filepath.Rel(resolved(root), resolved(folder))
			return err == nil && filepath.IsLocal(rel)
		})
	}

	if u["ProtectHome"] == "yes" && under("/home", "/root", "/run/user") {
		lines = append(lines, "ProtectHome=read-only")
	}
	if u["PrivateTmp"] == "yes" && under("/tmp", "/var/tmp") {
		lines = append(lines, "PrivateTmp=no")
	}
	if under(u.writableFolders()...) {
		return lines
	}

	if strings.Contains(folder, " ") {
		folder = `"` + folder + `"`
	}
	return append(lines, "ReadWritePaths="+folder, "NoExecPaths="+folder)
}

func (u Unit) writableFolders() (folders []string) {
	for property, base := range map[string]string{"ReadWritePaths": "/", "StateDirectory": "/var/lib", "LogsDirectory": "/var/log",
		"CacheDirectory": "/var/cache", "RuntimeDirectory": "/run"} {
		for _, entry := range listEntry.FindAllString(u[property], -1) {
			folders = append(folders, filepath.Join(base, strings.TrimLeft(strings.Trim(entry, `"`), "-+")))
		}
	}
	return folders
}

// resolved follows the links in the part of a path that exists.
func resolved(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(resolved(parent), filepath.Base(path))
	}
	return path
}
