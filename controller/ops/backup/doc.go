// Package backup writes the replicated state to encrypted files, reads them back, and lists them.
//
// It owns the file format, the configured folder, the schedule (on the leader) and the list of backups in the state. It
// refuses a file that is not a backup, is truncated or modified, or comes from another system or a newer release, and
// says which. A file with a backup's name is always complete and synced to disk. A failed backup leaves earlier ones
// untouched. A backup is marked verified only after it was decrypted, restored and read to its last page.
package backup
