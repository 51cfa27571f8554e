//go:build !linux

package relaunch

import (
	"context"
	"errors"
)

// Restart needs the /proc of Linux.
func Restart(context.Context, int, string, string) error { return errors.ErrUnsupported }

// TakeLimits does nothing, because Restart needs Linux.
func TakeLimits(int) {}
