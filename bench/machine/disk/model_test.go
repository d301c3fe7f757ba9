package disk

import (
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
)

func parse(t *testing.T, text string) result.DiskModel {
	t.Helper()
	m, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestParseAppliesSettingsToAModel(t *testing.T) {
	for text, want := range map[string]result.DiskModel{
		"gp3": {
			IOPS: 3000, BytesPerSecond: 125 << 20, Latency: time.Millisecond, FileSystem: "ext4",
		},
		"gp3, iops=6000,fs=xfs": {
			IOPS: 6000, BytesPerSecond: 125 << 20, Latency: time.Millisecond, FileSystem: "xfs",
		},
		"iops=6000,rate=250MiB/s,latency=2ms": {
			IOPS: 6000, BytesPerSecond: 250 << 20, Latency: 2 * time.Millisecond, FileSystem: "ext4",
		},
		"rate=80MB/s,latency=1ms,seek=12ms": {
			BytesPerSecond: 80e6, Latency: time.Millisecond, Seek: 12 * time.Millisecond, FileSystem: "ext4",
		},
	} {
		if got := parse(t, text); got != want {
			t.Errorf("%s: got %+v, want %+v", text, got, want)
		}
	}
}

func TestParseNamesWhatWouldBeValid(t *testing.T) {
	for text, want := range map[string]string{
		"":                      "gp3",
		"gp2":                   "gp3",
		"gp3,":                  "iops",
		"real,readahead=4MiB":   "fs=ext4",
		"real,fs=xfs,iops=100":  "emulated",
		"gp3,readahead=128":     "4MiB",
		"gp3,hdd":               "iops",
		"iops=6000":             "rate",
		"rate=1GB/s":            "latency",
		"gp3,iops=0":            "iops=6000",
		"gp3,iops=NaN":          "iops=6000",
		"gp3,rate=250MiB":       "MiB/s",
		"gp3,latency=1":         "1ms",
		"hdd,seek=-1ms":         "8ms",
		"gp3,iops=x,fs=btrfs":   "xfs",
		"gp3,iops=100,iops=200": "twice",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error that names %s", text, err, want)
		}
	}
}
