//go:build linux

package kubernetes_test

import "testing"

func (s *scenario) keepBundle(t *testing.T) {}
