package systemapi

import "testing"

func TestOnlyANetworkMountTakesBackupsOffTheHost(t *testing.T) {
	const mounts = `/dev/sda1 / ext4 rw 0 0
systemd-1 /mnt/nas autofs rw 0 0
nas:/csm /mnt/nas nfs4 rw 0 0
/dev/sdb1 /mnt/nas/cache xfs rw 0 0
s3fs /mnt/my\040bucket fuse.s3fs rw 0 0
/dev/sdc1 /mnt/usb fuseblk rw 0 0
`
	for folder, want := range map[string]bool{
		"/var/backups/csm": false, "/mnt/nas": true, "/mnt/nas/csm": true, "/mnt/nas2": false, "/mnt/nas/cache/csm": false,
		"/mnt/my bucket/csm": true, "/mnt/usb": false,
	} {
		if got := isOnNetwork(folder, mounts); got != want {
			t.Errorf("%s: got %t, want %t", folder, got, want)
		}
	}
}
