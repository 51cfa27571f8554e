// Package filewatch signals changes to a few files. It watches their folders, because writers replace files by renaming. It
// ignores other names, so the agent's own temporary files do not trigger it.
//
// A signal is only a hint. The caller must inspect the files, and must also poll them, because notifications can be
// lost (a full queue, a network file system, a folder created later). The package keeps no state.
package filewatch

import (
	"log/slog"
	"maps"
	"path/filepath"
	"sync"
	"time"

	"github.com/fsnotify/fsnotify"
)

// Quiet is how long a file must stay unchanged before the change is signalled. Writers often take several steps.
const Quiet = 150 * time.Millisecond

// Watch signals changes to a set of files.
type Watch struct {
	w    *fsnotify.Watcher
	c    chan struct{}
	done chan struct{}
	log  *slog.Logger

	mu      sync.Mutex
	files   map[string]bool
	folders map[string]bool
}

// New returns an empty watch. On a system without file notifications, the watch never signals.
func New(log *slog.Logger) *Watch {
	w := None()
	w.log = log
	f, err := fsnotify.NewWatcher()
	if err != nil {
		log.Warn("checking files periodically: file notifications are not available", "error", err)
		return w
	}
	w.w = f
	go w.run()
	return w
}

// None returns a watch that never signals.
func None() *Watch {
	return &Watch{c: make(chan struct{}, 1), done: make(chan struct{}), log: slog.New(slog.DiscardHandler),
		files: map[string]bool{}, folders: map[string]bool{}}
}

// C returns the channel that signals changes. One signal may stand for several changes.
func (w *Watch) C() <-chan struct{} { return w.c }

// Set replaces the files that are watched. Folders that do not exist are left out until the next call.
func (w *Watch) Set(paths ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	files, folders := map[string]bool{}, map[string]bool{}
	for _, p := range paths {
		if p != "" {
			files[filepath.Clean(p)] = true
			folders[filepath.Dir(filepath.Clean(p))] = true
		}
	}
	w.files = files
	if w.w == nil {
		return
	}
	for d := range w.folders {
		if !folders[d] {
			_ = w.w.Remove(d)
			delete(w.folders, d)
		}
	}
	for d := range maps.Keys(folders) {
		// Adding again is harmless and heals a watch whose folder was replaced.
		if err := w.w.Add(d); err == nil {
			w.folders[d] = true
		} else {
			delete(w.folders, d)
		}
	}
}

// Close ends the watch.
func (w *Watch) Close() {
	close(w.done)
	if w.w != nil {
		_ = w.w.Close()
	}
}

func (w *Watch) ours(name string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.files[filepath.Clean(name)] || w.folders[filepath.Clean(name)]
}

func (w *Watch) run() {
	var quiet <-chan time.Time
	var first time.Time
	for {
		select {
		case <-w.done:
			return
		case e, ok := <-w.w.Events:
			if !ok {
				return
			}
			if !w.ours(e.Name) {
				continue
			}
			// Signal after 10*Quiet even if the file keeps changing.
			if quiet == nil {
				first = time.Now()
			}
			if quiet == nil || time.Since(first) < 10*Quiet {
				quiet = time.After(Quiet)
			}
		case err, ok := <-w.w.Errors:
			if !ok {
				return
			}
			w.log.Warn("file notifications were lost; checking the files now", "error", err)
			quiet = time.After(Quiet)
		case <-quiet:
			quiet = nil
			select {
			case w.c <- struct{}{}:
			default:
			}
		}
	}
}
