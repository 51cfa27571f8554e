//go:build !linux

package sqlconn

func WriteOut(string) {}
