package atomicfile

import "io/fs"

// SyncFolder does nothing: NTFS journals names itself, and a folder cannot be flushed by an ordinary user.
func SyncFolder(string) error { return nil }

// keepOwner does nothing: a new file inherits what the folder grants.
func keepOwner(string, fs.FileInfo) error { return nil }
