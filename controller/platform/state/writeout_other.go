//go:build !linux

package state

func writeOut(string) {}
