//go:build linux

package released

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"unicode/utf8"
)

// home stands in the text files of the fixture for the folder in which it lies.
const home = "/released-fixture"

// Pack writes a folder into one compressed file.
func Pack(dir, file string) (err error) {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	z, err := gzip.NewWriterLevel(f, gzip.BestCompression)
	if err != nil {
		return err
	}
	t := tar.NewWriter(z)
	if err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return add(t, dir, path, e)
	}); err != nil {
		return err
	}
	return errors.Join(t.Close(), z.Close())
}

func add(t *tar.Writer, dir, path string, e fs.DirEntry) error {
	name, err := filepath.Rel(dir, path)
	if err != nil || name == "." {
		return err
	}
	info, err := e.Info()
	if err != nil {
		return err
	}
	h := &tar.Header{Name: filepath.ToSlash(name), Mode: int64(info.Mode().Perm()), ModTime: info.ModTime()}
	switch {
	case e.IsDir():
		h.Typeflag = tar.TypeDir
		return t.WriteHeader(h)
	case !info.Mode().IsRegular(): // sockets are created again
		return nil
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if utf8.Valid(content) {
		content = bytes.ReplaceAll(content, []byte(dir), []byte(home))
	}
	h.Typeflag, h.Size = tar.TypeReg, int64(len(content))
	if err := t.WriteHeader(h); err != nil {
		return err
	}
	_, err = t.Write(content)
	return err
}

// Unpack writes what Pack packed into a folder. Files that are there are replaced.
func Unpack(file, dir string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	for t := tar.NewReader(z); ; {
		h, err := t.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if err := extract(t, h, dir); err != nil {
			return err
		}
	}
}

func extract(t *tar.Reader, h *tar.Header, dir string) error {
	path := filepath.Join(dir, filepath.FromSlash(h.Name))
	if h.Typeflag == tar.TypeDir {
		return os.MkdirAll(path, fs.FileMode(h.Mode))
	}
	content, err := io.ReadAll(t)
	if err != nil {
		return err
	}
	if utf8.Valid(content) {
		content = bytes.ReplaceAll(content, []byte(home), []byte(dir))
	}
	// The raft log lies in segments of 64 MiB that are mostly zeros: a hole costs no disk.
	if err := errors.Join(os.WriteFile(path, bytes.TrimRight(content, "\x00"), fs.FileMode(h.Mode)),
		os.Truncate(path, int64(len(content)))); err != nil {
		return err
	}
	// Agents detect a changed file by its time.
	return os.Chtimes(path, h.ModTime, h.ModTime)
}
