package state

import (
	"crypto/sha256"
	"errors"
	"os"

	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/registry"
)

// Machine is a hash of the host's MachineGuid; zero without one.
func Machine() [32]byte {
	k, err := registry.OpenKey(registry.LOCAL_MACHINE, `SOFTWARE\Microsoft\Cryptography`, registry.QUERY_VALUE|registry.WOW64_64KEY)
	if err != nil {
		return [32]byte{}
	}
	defer k.Close()
	id, _, err := k.GetStringValue("MachineGuid")
	if err != nil || len(id) < 16 {
		return [32]byte{}
	}
	return sha256.Sum256([]byte("csm-agent machine\x00" + id))
}

// makePrivateFolder creates a missing folder. An existing one keeps the access list that the operator gave it.
func makePrivateFolder(dir string) error {
	if info, err := os.Stat(dir); err == nil && info.IsDir() {
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := MakePrivate(dir); err != nil {
		return errors.Join(err, os.Remove(dir))
	}
	return nil
}

// MakePrivate limits a file or folder to the system, the administrators and the caller. Windows ignores file modes, and the
// inherited access list usually lets every user read.
func MakePrivate(path string) error {
	caller, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return err
	}
	// P inherits nothing from the parent. Each entry gives full access, which new files and folders inherit.
	rights, err := windows.SecurityDescriptorFromString("D:P(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)(A;OICI;FA;;;" + caller.User.Sid.String() + ")")
	if err != nil {
		return err
	}
	list, _, err := rights.DACL()
	if err != nil {
		return err
	}
	return windows.SetNamedSecurityInfo(path, windows.SE_FILE_OBJECT,
		windows.DACL_SECURITY_INFORMATION|windows.PROTECTED_DACL_SECURITY_INFORMATION, nil, nil, list, nil)
}
