package node

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/medusa"
	"github.com/cassandra-security-manager/csm/agent/restart"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// maxKeptFiles is the bound of the protocol.
const maxKeptFiles = 100

// systemdFolder holds the drop-ins that the join writes.
const systemdFolder = "/etc/systemd/system"

// keptFiles lists what CSM leaves on the host of a released cluster. It returns nil for a managed one.
func (ck *configKeeper) keptFiles() []*agentv1.KeptFile {
	ck.mu.Lock()
	isReleased := ck.released != ""
	ck.mu.Unlock()
	if !isReleased {
		return nil
	}

	in, stores := ck.o.Instance, []string(nil)
	for _, s := range ck.stores {
		stores = append(stores, s.KeystorePath, s.TruststorePath)
	}
	folders := append(in.StoreFolders(), filepath.Dir(in.Config), filepath.Dir(in.MedusaFile()))
	for _, path := range stores {
		folders = append(folders, filepath.Dir(path))
	}
	dropIns, _ := filepath.Glob(systemdFolder + "/*.d/csm-agent.conf") // the pattern is valid

	site := in.RestartSite(ck.o.Watched)

	var files fileList
	files.add("store", stores...)
	files.add("jmx-logins", in.JMXLoginFile())
	files.add("medusa", string(medusa.FolderIn(in.StoreFolders()[0])))
	files.add("note", site.Notes)
	files.add("agent", append(dropIns, systemdFolder+"/csm-agent.service.d", ck.o.Watched, ck.o.Config.Folder(in))...)
	if restart.HookProgram(site.Hook) != "" { // any other hook is the operator's own
		files.add("agent", site.Hook)
	}
	if !ck.inPod() {
		files.add("agent", ck.o.Config.JoinFor(in).File)
	}
	return files.withNotes(folders)
}

type fileList []*agentv1.KeptFile

// add takes the paths that exist and are not listed yet.
func (l *fileList) add(purpose string, paths ...string) {
	for _, path := range paths {
		isListed := slices.ContainsFunc(*l, func(f *agentv1.KeptFile) bool { return f.Path == path })
		if _, err := os.Lstat(path); err == nil && !isListed {
			*l = append(*l, &agentv1.KeptFile{Path: path, Purpose: purpose})
		}
	}
}

// withNotes adds the notes in the folders. If the protocol cannot carry them all, it adds a pattern for each folder.
func (l fileList) withNotes(folders []string) fileList {
	all := slices.Clone(l)
	if all.add("note", notesIn(folders)...); len(all) <= maxKeptFiles {
		return all
	}

	for _, folder := range slices.Compact(slices.Sorted(slices.Values(folders))) {
		if len(notesIn([]string{folder})) > 0 {
			l = append(l, &agentv1.KeptFile{Path: filepath.Join(folder, "*.csm-*"), Purpose: "note"})
		}
	}
	return l
}

// notesIn returns the copies, locks and notes that the agent and its helper keep beside other files.
func notesIn(folders []string) (paths []string) {
	for _, folder := range folders {
		entries, _ := os.ReadDir(folder) // a missing folder has none
		for _, e := range entries {
			if filepath.IsAbs(folder) && strings.Contains(e.Name(), ".csm-") {
				paths = append(paths, filepath.Join(folder, e.Name()))
			}
		}
	}
	return paths
}
