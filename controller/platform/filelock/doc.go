// Package filelock keeps two processes from changing the same files.
package filelock
