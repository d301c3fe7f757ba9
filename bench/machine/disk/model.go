package disk

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/workload"
)

// Options describe a disk to create.
type Options struct {
	Model result.DiskModel
	// CapacityBytes is the size of the device, including up to 200 MiB of file system overhead. An
	// emulated disk uses memory only for data that is written. Any other reserves all of it in Dir.
	CapacityBytes int64
	Dir           string
	Command       []string // starts the helper process, which must call Serve
}

// A NamedModel is a model that Parse knows by name.
type NamedModel struct {
	Name  string
	Doc   string // one line
	Model result.DiskModel
}

// Models lists the named models.
var Models = []NamedModel{
	{
		Name:  "gp3",
		Doc:   "an AWS gp3 volume at its baseline: 3,000 IOPS, 125 MiB/s, 1 ms",
		Model: result.DiskModel{IOPS: 3000, BytesPerSecond: 125 << 20, Latency: time.Millisecond, FileSystem: "ext4"},
	},
	{
		Name: "hdd",
		Doc:  "a 7,200 rpm hard disk: 150 MiB/s, 0.5 ms, and 8 ms for each seek",
		Model: result.DiskModel{
			BytesPerSecond: 150 << 20,
			Latency:        500 * time.Microsecond,
			Seek:           8 * time.Millisecond, // half a turn (4.2 ms) and a short move of the head
			FileSystem:     "ext4",
		},
	},
}

// Parse parses the name of a model, a list of settings such as
// "iops=6000,rate=250MiB/s,latency=1ms", or a name followed by settings that replace the model's,
// such as "gp3,fs=xfs". Without a name, rate and latency are required. The name result.RealDisk
// requires fs, and allows no limits. The error lists all invalid items.
func Parse(text string) (result.DiskModel, error) {
	m := result.DiskModel{FileSystem: "ext4"}
	items := strings.Split(text, ",")
	name := strings.TrimSpace(items[0])
	if name == result.RealDisk {
		items = items[1:]
	} else if !strings.Contains(name, "=") {
		named, err := modelNamed(name)
		if err != nil {
			return m, err
		}
		m = named
		items = items[1:]
	}
	var seenKeys []string
	var errs []error
	for _, item := range items {
		key, value, _ := strings.Cut(strings.TrimSpace(item), "=")
		if slices.Contains(seenKeys, key) {
			errs = append(errs, fmt.Errorf("disk %s: %s is listed twice", text, key))
		} else if err := parseSetting(&m, key, value); err != nil {
			errs = append(errs, fmt.Errorf("disk %s: got %q, want %w", text, item, err))
		}
		seenKeys = append(seenKeys, key)
	}
	if m.SmallFolios && m.FileSystem != "ext4" {
		errs = append(errs, fmt.Errorf("disk %s: folios=small needs fs=ext4", text))
	}
	switch onRealDisk := name == result.RealDisk; {
	case len(errs) > 0:
	case onRealDisk && (m.IOPS > 0 || m.BytesPerSecond > 0 || m.Latency > 0 || m.Seek > 0):
		return m, fmt.Errorf("disk %s: only an emulated disk has limits, as in %s", text, exampleSettings)
	case onRealDisk && !slices.Contains(seenKeys, "fs"):
		return m, fmt.Errorf("disk %s: your own disk is never changed; ask for a new file system on it with %[1]s,fs=ext4", text)
	case !onRealDisk && (m.BytesPerSecond == 0 || m.Latency == 0):
		return m, fmt.Errorf("disk %s: want a rate and a latency, as in %s, or a model to start from, as in gp3,%[1]s",
			text, exampleSettings)
	}
	return m, errors.Join(errs...)
}

const exampleSettings = "iops=6000,rate=250MiB/s,latency=1ms"

func modelNamed(name string) (result.DiskModel, error) {
	names := []string{result.RealDisk}
	for _, named := range Models {
		if named.Name == name {
			return named.Model, nil
		}
		names = append(names, named.Name)
	}
	return result.DiskModel{}, fmt.Errorf("unknown disk %q; use %s, or settings such as %s",
		name, strings.Join(names, ", "), exampleSettings)
}

// parseSetting parses one setting into m. An error is only a phrase that describes the valid
// values, for use in the caller's message. The limits on the values keep the time of one request
// within a second.
func parseSetting(m *result.DiskModel, key, value string) (err error) {
	switch key {
	case "iops":
		n, err := strconv.Atoi(value)
		if err != nil || n < 10 {
			return errors.New("a whole number of 10 or more, as in iops=6000")
		}
		m.IOPS = float64(n)
	case "rate":
		n, err := workload.ParseByteRate(value)
		if err != nil || n < 1e6 {
			return errors.New("a rate of 1MB/s or more in bytes (B, not b for bits), as in rate=250MiB/s")
		}
		m.BytesPerSecond = float64(n)
	case "latency":
		// The lower bound is about the emulator's own overhead per request.
		m.Latency, err = time.ParseDuration(value)
		if err != nil || m.Latency < 100*time.Microsecond || m.Latency > time.Second {
			return errors.New("a time from 100us to 1s, as in latency=1ms")
		}
	case "seek":
		m.Seek, err = time.ParseDuration(value)
		if err != nil || m.Seek < 0 || m.Seek > 100*time.Millisecond {
			return errors.New("a time from 0 to 100ms, as in seek=8ms")
		}
	case "fs":
		if _, ok := fileSystems[value]; !ok {
			return errors.New("fs=ext4 or fs=xfs")
		}
		m.FileSystem = value
	case "readahead":
		var n workload.Bytes
		if n.UnmarshalText([]byte(value)) != nil || n <= 0 || n > 64<<20 || n%(4<<10) != 0 {
			return errors.New("a multiple of 4KiB from 4KiB to 64MiB, as in readahead=4MiB")
		}
		m.ReadAheadBytes = int64(n)
	case "folios":
		m.SmallFolios = value == "small"
		if !m.SmallFolios {
			return errors.New("folios=small")
		}
	default:
		return errors.New("one of the settings iops, rate, latency, seek, fs, readahead and folios")
	}
	return nil
}

// A fileSystem says how to make and mount a file system quickly, and so that it writes nothing in
// the background.
type fileSystem struct {
	mkfsPackage  string // as Linux distributions name it
	mkfsOptions  []string
	mountOptions string
}

var fileSystems = map[string]fileSystem{
	// A new disk reads as zeros, so the inode tables and the journal need no initialization. The
	// sizes of blocks and inodes are those of a large volume.
	"ext4": {
		mkfsPackage:  "e2fsprogs",
		mkfsOptions:  strings.Fields("-q -b 4096 -I 256 -N 131072 -m 0 -E nodiscard,lazy_itable_init=1,lazy_journal_init=1"),
		mountOptions: "noinit_itable",
	},
	"xfs": {mkfsPackage: "xfsprogs", mkfsOptions: strings.Fields("-q -K")},
}
