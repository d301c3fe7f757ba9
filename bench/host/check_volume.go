package host

import (
	"fmt"
	"slices"
	"strings"
)

// foreign are file systems of a network or of another program; a name may go on behind a
// dot, as in fuse.sshfs.
var remoteFileSystems = []string{"nfs", "nfs4", "cifs", "smb3", "9p", "virtiofs", "ceph", "glusterfs", "lustre", "gpfs", "afs", "fuse", "fuseblk", "vboxsf", "drvfs"}

func (c *findings) volume() {
	v := c.Dir
	c.when(v.ReadOnly, Problem, v.Path+" cannot be written to", "nothing can be measured there", "choose another directory with --dir")
	switch v.FileSystem {
	case "tmpfs", "ramfs":
		c.add(Problem, v.Path+" is on "+v.FileSystem,
			"there is no disk below it: no write-back, no sync, no eviction, and making a page costs more than on a disk's file system",
			"choose a directory on a disk with --dir")
	case "overlay", "aufs":
		c.add(Warning, v.Path+" is on "+v.FileSystem,
			"mapped files of a container layer take another path through the kernel than those of a volume",
			"mount a volume into the container and choose it with --dir")
	}
	if kind, _, _ := strings.Cut(v.FileSystem, "."); slices.Contains(remoteFileSystems, kind) {
		c.add(Problem, v.Path+" is on "+v.FileSystem,
			"another machine or program stands between the store and the disk: shared mappings and sync mean something else there",
			"choose a directory on a local disk with --dir")
	}
	compresses := slices.Contains([]string{"zfs", "bcachefs", "squashfs"}, v.FileSystem)
	for _, o := range []string{"compress", "compress-force", "compression", "compress_algorithm"} {
		compresses = compresses || option(v.MountOptions, o) && !option(v.MountOptions, o+"=no") && !option(v.MountOptions, o+"=none")
	}
	c.when(compresses, Warning, v.FileSystem+" may compress or deduplicate",
		"the rate of the disk depends on the content: the bodies of a run do not shrink, real ones do",
		"state how much yours shrink with --compressible 2:1, or choose another directory with --dir")
	c.when(v.Rotational == "yes" && c.Virtualisation == "", Warning, "the disk "+v.Device+" rotates",
		"one sync takes a turn of the disk; figures do not hold for solid-state disks",
		"choose a directory on a solid-state disk with --dir")
	if v.TotalBytes > 0 {
		share := float64(v.AvailableBytes) / float64(v.TotalBytes)
		switch {
		case v.AvailableBytes < 4*fileBytes:
			c.add(Problem, "only "+Size(v.AvailableBytes)+" of disk space available",
				"a run allocates several files of 1 GiB and would end with the disk full",
				"free space, choose another directory with --dir, or smaller files: --set commitLogFileBytes=…")
		case share < 0.10:
			c.add(Warning, fmt.Sprintf("the disk is %.0f %% full", 100*(1-share)),
				"allocation searches longer and fragments; the store's own cleaning starts between 75 % and 90 %",
				"free space, or choose another directory with --dir")
		}
	}
	c.when(v.ReadAheadKiB > maxReadAheadKiB, Warning, fmt.Sprintf("the disk %s reads %d KiB ahead", v.Device, v.ReadAheadKiB),
		"where a mapping is first touched, by the populated window too, the kernel fills that much at once, and for some milliseconds nothing else runs on that CPU: hiccups of all configurations come from it",
		fmt.Sprintf("echo 128 > /sys/block/%s/queue/read_ahead_kb, or compare with --set advise=hugepage", v.Device)).
		fixedBy(fmt.Sprintf("echo 128 > /sys/block/%s/queue/read_ahead_kb", v.Device))
	c.when(option(v.MountOptions, "discard"), Warning, "mounted with discard",
		"freeing blocks that were once written sends discards to the disk inside of the call: removing a file stalls durable appends beside it",
		"mount without discard and run fstrim from time to time; keep in mind that destroy figures hold for this mount only").
		fixedBy("mount -o remount,nodiscard " + v.MountPoint)
	for _, o := range []string{"sync", "dirsync"} {
		c.when(option(v.MountOptions, o), Warning, "mounted with "+o, "every write waits for the disk, whatever the configuration", "mount without "+o)
	}
	c.when(option(v.MountOptions, "dax"), Note, "mounted with dax", "mapped pages are the medium itself: there is no page cache to warm or to write back", "")
}

// mostReadAheadKiB is the read-ahead without a finding: to fill it with zeros takes well below
// a millisecond.
const maxReadAheadKiB = 1024

// durability adds findings about what a sync is worth on the volume.
func (c *findings) durability() {
	v := c.Dir
	c.when(v.Journal == "no" && v.FileSystem != "tmpfs" && v.FileSystem != "ramfs", Warning, v.FileSystem+" without a journal",
		"sync is cheaper than on most machines, and a crash may leave the file system in need of repair",
		"take durable figures on a file system with a journal")
	for _, o := range []string{"nobarrier", "barrier=0"} {
		c.when(option(v.MountOptions, o), Warning, "mounted with "+o,
			"sync returns while data is still in the disk's volatile cache: durable figures are too good",
			"mount with barriers")
	}
	c.when(option(v.MountOptions, "data=journal"), Warning, "mounted with data=journal", "everything is written twice", "mount with data=ordered")
}
