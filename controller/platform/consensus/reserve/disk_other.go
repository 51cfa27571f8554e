//go:build !linux

package reserve

import (
	"errors"
	"io/fs"
	"os"
)

func diskUsage(string) (usage, error) { return usage{}, errors.ErrUnsupported }

func allocated(info fs.FileInfo) int64 { return info.Size() }

func allocate(*os.File, int64) error { return errors.ErrUnsupported }
