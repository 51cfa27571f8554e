package hostkey

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/prometheus/procfs"

	"github.com/cassandra-security-manager/csm/shared/host/owner"
)

// Folder is the place that the package, the image and the Helm chart provide.
const Folder = "/var/lib/csm-seal"

// FileIn returns the path of the key in a folder. Unless that lies beside the data folder, it may serve several controllers.
func (k Key) FileIn(folder string) string {
	if folder == k.besideData() {
		return filepath.Join(folder, "host.key")
	}

	sum := sha256.Sum256([]byte(filepath.Clean(k.DataDir)))
	return filepath.Join(folder, fmt.Sprintf("host-%x.key", sum[:8]))
}

func (k Key) besideData() string { return filepath.Clean(k.DataDir) + "-seal" }

// Folders returns the places that the key's file may have, the best first.
func (k Key) Folders() []string {
	all := []string{Folder, k.besideData()}
	if home, err := os.UserHomeDir(); err == nil {
		all = append(all, filepath.Join(home, ".local", "state", "csm-seal"))
	}
	return slices.DeleteFunc(slices.Compact(all), func(folder string) bool { return isBelow(folder, k.DataDir) })
}

func (k Key) files() (paths []string) {
	for _, folder := range k.Folders() {
		paths = append(paths, k.FileIn(folder))
	}
	return paths
}

// LastingFolder returns the best of Folders for a new secret, and creates it. Folder counts only if the host provides it, or if it
// lies beside the data folder.
func (k Key) LastingFolder() (_ string, ok bool) {
	for _, folder := range k.Folders() {
		if k.mayUse(folder) && makeWritable(folder) == nil {
			return folder, true
		}
	}
	return "", false
}

func (k Key) mayUse(folder string) bool {
	isShared := folder == Folder && folder != k.besideData()
	if isShared && !exists(folder) {
		return false
	}
	if owner.Check(folder) != nil { // what root writes there, the folder's owner could not read
		return false
	}
	return k.Lasts(folder)
}

func makeWritable(folder string) error {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}

	probe, err := os.MkdirTemp(folder, ".probe-")
	if err != nil {
		return err
	}
	return os.Remove(probe)
}

// Lasts reports whether a file in the folder would last as long as the data folder.
func (k Key) Lasts(folder string) bool {
	mounts, _ := procfs.GetMounts() // without /proc, this is no Linux container
	isContainer := exists("/.dockerenv") || exists("/run/.containerenv") || os.Getenv("KUBERNETES_SERVICE_HOST") != ""
	return lasts(mountOf(mounts, folder), mountOf(mounts, k.DataDir), isContainer)
}

// unnamedVolume matches the source of a volume that ends with its container or pod.
var unnamedVolume = regexp.MustCompile(`[0-9a-f]{64}/_data|kubernetes\.io~empty-dir`)

func lasts(key, data procfs.MountInfo, isContainer bool) bool {
	switch {
	case key.MountID == data.MountID:
		return true
	case key.MountPoint == "/" && isContainer, unnamedVolume.MatchString(key.Root):
		return false
	case key.MajorMinorVer == data.MajorMinorVer: // a unit's sandbox mounts each folder of its own
		return true
	case key.MountPoint == "/" && key.FSType == "overlay":
		return false
	}
	return key.FSType != "tmpfs" && key.FSType != "ramfs"
}

// mountOf returns the innermost mount that holds a path, which need not exist.
func mountOf(mounts []*procfs.MountInfo, path string) (innermost procfs.MountInfo) {
	for !exists(path) && path != filepath.Dir(path) {
		path = filepath.Dir(path)
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		path = resolved
	}

	for _, m := range mounts {
		if isBelow(path, m.MountPoint) && len(m.MountPoint) >= len(innermost.MountPoint) {
			innermost = *m
		}
	}
	return innermost
}

func isBelow(path, folder string) bool {
	below, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(below)
}
