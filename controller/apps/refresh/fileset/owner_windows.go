package fileset

import "os"

// copyOwner does nothing: a new file inherits what the folder grants.
func copyOwner(*os.File, string) error { return nil }
