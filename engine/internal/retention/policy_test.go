package retention

import (
	"strings"
	"testing"
	"time"

	"commitlab/engine/internal/commitlog"
)

const planFile = 1000 // bytes

// four is 04:30 local time, within the default hour for deleting expired files.
var four = time.Date(2026, 3, 2, 4, 30, 0, 0, time.Local)

// ages returns commit log files, oldest first, whose first records have the given ages.
func ages(now time.Time, ages ...time.Duration) (files []commitlog.FileState) {
	for i, age := range ages {
		files = append(files, commitlog.FileState{
			Base:       int64(i) * planFile,
			End:        int64(i+1) * planFile,
			FirstMs:    now.Add(-age).UnixMilli(),
			ModifiedMs: now.Add(-age).UnixMilli(),
		})
	}
	return files
}

// same returns n commit log files of the same age.
func same(now time.Time, n int, age time.Duration) (files []commitlog.FileState) {
	list := make([]time.Duration, n)
	for i := range list {
		list[i] = age
	}
	return ages(now, list...)
}

const hour = time.Hour

// defaults is the policy of a store with default options, and with RocketMQ's forced deletion.
var defaults = Policy{
	FileReserved: 72 * hour, DeleteHours: Hours{4: true}, DiskMaxUsedPercent: 75, DiskCleanForciblyPercent: 85,
	FilesPerPass: 10, DiskWarningPercent: 90, FileBytes: planFile,
}

func TestDueFiles_SelectsFilesByAgeSizeAndDiskUsage(t *testing.T) {
	noon := four.Add(8 * hour)
	with := func(change func(p *Policy)) Policy {
		p := defaults
		change(&p)
		return p
	}
	at := func(percent int) []Disk {
		return []Disk{
			{Path: "/log", UsedPercent: percent, UsedBytes: int64(percent) * planFile / 2, CapacityBytes: 50 * planFile},
			{Path: "/queue", UsedPercent: percent / 2, QueuesOnly: true},
		}
	}
	for name, c := range map[string]struct {
		policy  Policy
		s       State
		deleted int    // number of files to delete
		reason  string // part of the reason for the first file
		forced  bool
	}{
		"no files": {defaults, State{Now: four}, 0, "", false},
		"one file, however old": {
			defaults,
			State{Now: four, Files: same(four, 1, 1000*hour), Disks: at(99)},
			0, "", false,
		},
		"expired, in its hour": {
			defaults,
			State{Now: four, Files: same(four, 4, 73*hour)},
			3, "expired", false,
		},
		"expired, at another hour": {
			defaults,
			State{Now: noon, Files: same(noon, 4, 73*hour)},
			0, "", false,
		},
		"expired even by the trusted time": {
			defaults,
			State{Now: four, UntrustedJump: 5 * hour, Files: same(four, 4, 77*hour)},
			3, "expired", false,
		},
		"expired only by the untrusted time": {
			defaults,
			State{Now: four, UntrustedJump: 5 * hour, Files: same(four, 4, 76*hour)},
			0, "", false,
		},
		"the hour comes from the wall clock": {
			defaults,
			State{Now: four, UntrustedJump: 8 * hour, Files: same(four, 4, 81*hour)},
			3, "expired", false,
		},
		"expired, manual deletion": {
			defaults,
			State{Now: noon, Files: same(noon, 4, 73*hour), Request: RequestExpired},
			3, "expired", false,
		},
		"young, manual deletion": {
			defaults,
			State{Now: noon, Files: same(noon, 4, 71*hour), Request: RequestExpired},
			0, "", false,
		},
		"expired, disk at its limit": {
			defaults,
			State{Now: noon, Files: same(noon, 4, 73*hour), Disks: at(75)},
			0, "", false,
		},
		"expired, disk above": {
			defaults,
			State{Now: noon, Files: same(noon, 4, 73*hour), Disks: at(76)},
			3, "76 % full, diskMaxUsedPercent is 75", false,
		},
		"expired, the other disk above": {
			defaults,
			State{
				Now:   noon,
				Files: same(noon, 4, 73*hour),
				Disks: []Disk{{Path: "/log", UsedPercent: 10}, {Path: "/queue", UsedPercent: 80}},
			},
			3, "/queue", false,
		},
		"at most one batch": {
			defaults,
			State{Now: four, Files: same(four, 55, 73*hour)},
			10, "expired", false,
		},
		"in order, none from the middle": {
			defaults,
			State{Now: four, Files: ages(four, 90*hour, 80*hour, 10*hour, 90*hour, 9*hour, 1*hour)},
			1, "expired", false,
		},
		"age is that of the newest record": {
			defaults,
			State{Now: four, Files: ages(four, 100*hour, 71*hour, 1*hour)},
			0, "", false,
		},
		"young, disk at the forcing limit": {
			defaults,
			State{Now: noon, Files: same(noon, 4, 1*hour), Disks: at(85)},
			0, "", false,
		},
		"young, disk above": {
			defaults,
			State{Now: noon, Files: same(noon, 4, 1*hour), Disks: at(86)},
			2, "by force: the disk of /log is 86 % full, diskCleanForciblyPercent is 85", true,
		},
		"young, no room for the newest full file": {
			defaults,
			State{Now: noon, Files: same(noon, 4, 1*hour), Disks: at(91)},
			3, "by force", true,
		},
		"young, others hold the space": {
			defaults,
			State{Now: noon, Files: same(noon, 4, 1*hour), Disks: at(92)},
			0, "", false,
		},
		"young, not by force": {
			with(func(p *Policy) { p.DiskCleanForciblyPercent = 0 }),
			State{Now: noon, Files: same(noon, 4, 1*hour), Disks: at(99)},
			0, "", false,
		},
		"young, space is being freed": {
			defaults,
			State{Now: noon, Files: same(noon, 4, 1*hour), Disks: at(99), FreeingSpace: true},
			0, "", false,
		},
		"expired, space is being freed": {
			defaults,
			State{Now: noon, Files: same(noon, 4, 99*hour), Disks: at(99), FreeingSpace: true},
			3, "expired", false,
		},
		"disk unknown": {
			defaults,
			State{Now: noon, Files: same(noon, 4, 73*hour)},
			0, "", false,
		},
		"above the size limit": {
			with(func(p *Policy) { p.MaxLogBytes = 2 * planFile }),
			State{Now: noon, Files: same(noon, 5, 0)},
			3, "maxLogBytes (2000)", false,
		},
		"at the size limit": {
			with(func(p *Policy) { p.MaxLogBytes = 5 * planFile }),
			State{Now: noon, Files: same(noon, 5, 0)},
			0, "", false,
		},
		"size limit of one byte": {
			with(func(p *Policy) { p.MaxLogBytes = 1 }),
			State{Now: noon, Files: same(noon, 5, 0)},
			4, "maxLogBytes", false,
		},
		"not yet dispatched": {
			defaults,
			State{Now: four, Files: same(four, 4, 73*hour), DeletableBelow: 2*planFile - 1},
			1, "expired", false,
		},
		"too large, but not yet flushed": {
			with(func(p *Policy) { p.MaxLogBytes = 1 }),
			State{Now: noon, Files: same(noon, 5, 0), DeletableBelow: 1},
			0, "", false,
		},
		"expired, delayed message in file 3": {
			defaults,
			State{Now: four, Files: same(four, 5, 73*hour), OldestDelayedPlusOne: 2*planFile + 1},
			2, "expired", false,
		},
		"too large, delayed message in file 1": {
			with(func(p *Policy) { p.MaxLogBytes = 1 }),
			State{Now: noon, Files: same(noon, 5, 0), OldestDelayedPlusOne: 1, Disks: at(85)},
			0, "", false,
		},
		"delayed message, but disk too full": {
			with(func(p *Policy) { p.MaxLogBytes = 1 }),
			State{Now: noon, Files: same(noon, 5, 0), OldestDelayedPlusOne: 1, Disks: at(86)},
			3, "by force", true,
		},
		"delayed message, space is being freed": {
			defaults,
			State{Now: four, Files: same(four, 5, 73*hour), OldestDelayedPlusOne: 1, Disks: at(86), FreeingSpace: true},
			0, "", false,
		},
		"several hours": {
			with(func(p *Policy) { p.DeleteHours = Hours{2: true, 12: true} }),
			State{Now: noon, Files: same(noon, 2, 73*hour)},
			1, "expired", false,
		},
		"shorter retention": {
			with(func(p *Policy) { p.FileReserved = hour }),
			State{Now: four, Files: same(four, 2, hour)},
			1, "expired", false,
		},
		"an earlier deletion failed": {
			defaults,
			State{Now: noon, Files: undeletable(same(noon, 3, 1*hour))},
			1, "an earlier attempt", false,
		},
		"some expired, the rest young": {
			defaults,
			State{Now: noon, Files: ages(noon, 99*hour, 98*hour, 97*hour, 2*hour, 1*hour), Disks: at(80)},
			2, "expired", false,
		},
		"some expired, the rest by force": {
			defaults,
			State{Now: noon, Files: ages(noon, 99*hour, 98*hour, 97*hour, 2*hour, 1*hour), Disks: at(90)},
			3, "expired", false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if c.s.DeletableBelow == 0 {
				c.s.DeletableBelow = 1 << 40
			}
			c.s.LogEnd = int64(len(c.s.Files)) * planFile
			for i := range c.s.Disks {
				c.s.Disks[i].DeletableBytes = c.s.LogEnd - planFile
			}
			due := c.policy.DueFiles(c.s)
			if len(due) != c.deleted {
				t.Fatalf("%d files are deleted, want %d: %+v", len(due), c.deleted, due)
			}
			for i, r := range due {
				if r.Base != int64(i)*planFile {
					t.Errorf("due file %d starts at offset %d", i, r.Base)
				}
			}
			if c.deleted > 0 && (!strings.Contains(due[0].Reason, c.reason) || due[0].Forced != c.forced) {
				t.Errorf("reason %q, forced %v; want %q, %v", due[0].Reason, due[0].Forced, c.reason, c.forced)
			}
		})
	}
}

func undeletable(files []commitlog.FileState) []commitlog.FileState {
	files[0].DeletePending = true
	return files
}

// On some systems a file's modification time does not change when it is written through a mapping,
// and it does change when the file is copied (apache/rocketmq#1948). Retention must use the store
// times of the records, whether the file looks older or younger.
func TestDueFiles_UsesStoreTimesRatherThanFileTimes(t *testing.T) {
	for _, c := range []struct {
		records, file time.Duration
		deleted       int
	}{{time.Minute, 100 * hour, 0}, {100 * hour, time.Minute, 2}} {
		files := same(four, 3, c.records)
		for i := range files {
			files[i].ModifiedMs = four.Add(-c.file).UnixMilli()
		}
		if due := defaults.DueFiles(State{Now: four, Files: files, DeletableBelow: 1 << 40}); len(due) != c.deleted {
			t.Errorf("records %v old, files %v old: %d files are deleted, want %d",
				c.records, c.file, len(due), c.deleted)
		}
	}
}

// A single store time far in the future must not stop deletion forever, as it did in
// redpanda-data/redpanda#9820. Retention uses a later record instead, or the file's modification
// time if there is none.
func TestDueFiles_IgnoresStoreTimesInTheFuture(t *testing.T) {
	policy := defaults
	policy.FileReserved = hour
	tenYears := 10 * 365 * 24 * hour
	for name, c := range map[string]struct {
		change  func(files []commitlog.FileState)
		deleted int
		warning string
	}{
		"first record of the next file": {
			func(f []commitlog.FileState) { f[1].FirstMs = four.Add(tenYears).UnixMilli() },
			5, "in the future",
		},
		"first record of the log": {
			func(f []commitlog.FileState) { f[0].FirstMs = four.Add(tenYears).UnixMilli() },
			5, "",
		},
		"all later records, old files": {func(f []commitlog.FileState) {
			for i := range f[1:] {
				f[i+1].FirstMs = four.Add(tenYears).UnixMilli()
			}
		}, 5, "modification time"},
		"all records, young files": {func(f []commitlog.FileState) {
			for i := range f {
				f[i].FirstMs, f[i].ModifiedMs = four.Add(tenYears).UnixMilli(), four.UnixMilli()
			}
		}, 0, ""},
		"unreadable store times": {func(f []commitlog.FileState) {
			for i := range f {
				f[i].FirstMs = 0
			}
		}, 5, "no store time can be read from a later file"},
		"the clock was set back while the last file was written": {func(f []commitlog.FileState) {
			for i := range f {
				f[i].FirstMs, f[i].ModifiedMs = four.UnixMilli(), four.UnixMilli()
			}
			f[3].FirstMs = four.Add(-tenYears).UnixMilli()
		}, 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			files := same(four, 6, 5*hour)
			c.change(files)
			due := policy.DueFiles(State{Now: four, Files: files, DeletableBelow: 1 << 40})
			if len(due) != c.deleted || c.deleted > 0 && !strings.Contains(due[0].AgeWarning, c.warning) {
				t.Errorf("%d files are deleted, want %d: %+v", len(due), c.deleted, due)
			}
		})
	}
}

func TestParseHours_AcceptsOnlyHoursOfTheDay(t *testing.T) {
	for text, want := range map[string][]int{"04": {4}, "4": {4}, "02;14": {2, 14}, " 0 ; 23;": {0, 23}} {
		h, err := ParseHours(text)
		if err != nil {
			t.Errorf("%q: %v", text, err)
		}
		var expected Hours
		for _, n := range want {
			expected[n] = true
		}
		if h != expected {
			t.Errorf("%q: %v", text, h)
		}
	}
	for _, text := range []string{"03:04:05", "24", "-1", "4,5", "four", ";", "4;;5"} {
		if _, err := ParseHours(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
