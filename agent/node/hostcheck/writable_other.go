//go:build !unix

package hostcheck

// whyNotWritable does not evaluate Windows ACLs. The first install reports a folder that it cannot write.
func whyNotWritable(_, _ []string) (message, remedy string) { return "", "" }
