//go:build cgo

package module

/*
#cgo LDFLAGS: -ldl
#include <dlfcn.h>
#include <stdlib.h>

static const char *unloadable(const char *path) {
	void *library = dlopen(path, RTLD_NOW);
	if (library == NULL)
		return dlerror();
	dlclose(library);
	return NULL;
}
*/
import "C"

import "unsafe"

// loadError returns the dynamic loader's reason for refusing a library, or "" if it loads. pkcs11.New does not report
// that reason.
func loadError(path string) string {
	p := C.CString(path)
	defer C.free(unsafe.Pointer(p))
	if why := C.unloadable(p); why != nil {
		return C.GoString(why)
	}
	return ""
}
