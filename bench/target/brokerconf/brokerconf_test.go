package brokerconf

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var versions = []Version{V4, V5}

// measured has the values that RocketMQ 4.9.8 and 5.5.1 held after reading each text.
var measured = []struct{ text, key, v4, v5 string }{
	{"flushDiskType=SYNC_FLUSH # durable", "flushDiskType", "ASYNC_FLUSH", "ASYNC_FLUSH"},
	{"flushDiskType=SYNC_FLUSH ", "flushDiskType", "ASYNC_FLUSH", "SYNC_FLUSH"},
	{"flushDiskType=sync_flush", "flushDiskType", "ASYNC_FLUSH", "ASYNC_FLUSH"},
	{"fileReservedTime=48 ", "fileReservedTime", "72", "72"},
	{"fileReservedTime=1.5", "fileReservedTime", "72", "72"},
	{"fileReservedTime=48\nfileReservedTime=120", "fileReservedTime", "120", "120"},
	{"warmMapedFileEnable=true ", "warmMapedFileEnable", "false", "false"},
	{"warmMappedFileEnable=true", "warmMapedFileEnable", "false", "false"},
	{"mapedFileSizeCommitLog=16777216", "mappedFileSizeCommitLog", "1073741824", "1073741824"},
	{"mappedFileSizeCommitLog=2147483648", "mappedFileSizeCommitLog", "1073741824", "1073741824"},
	{"mappedFileSizeConsumeQueue=300001", "mappedFileSizeConsumeQueue", "300020", "300020"},
	{"diskMaxUsedSpaceRatio=99", "diskMaxUsedSpaceRatio", "95", "95"},
	{"flushIntervalCommitLog : 200", "flushIntervalCommitLog", "200", "200"},
	{"\ufeffflushIntervalCommitLog=200", "flushIntervalCommitLog", "500", "500"},
	{"transientStorePoolEnable=true\nflushDiskType=SYNC_FLUSH", "transientStorePoolEnable", "false", "true"},
	{"transientStorePoolEnable=true\nbrokerRole=SLAVE", "transientStorePoolEnable", "false", "false"},
	{"transientStorePoolEnable=true\nbrokerRole=SLAVE\nenableControllerMode=true",
		"transientStorePoolEnable", "false", "true"},
	{"transientStorePoolEnable=true\nwriteWithoutMmap=true", "transientStorePoolEnable", "true", "false"},
}

var someChanges = map[string]string{
	"flushDiskType":         "SYNC_FLUSH",
	"diskMaxUsedSpaceRatio": "50",
	"storePathRootDir":      ` =数\`,
}

func samples(t testing.TB) (files [][]byte) {
	t.Helper()
	paths, _ := filepath.Glob("testdata/*.conf")
	if len(paths) == 0 {
		t.Fatal("no sample files")
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, data)
	}
	return files
}

func parse(t *testing.T, text string) *File {
	t.Helper()
	f, err := Parse([]byte(text))
	if err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	return f
}

func TestExamine_GivesTheMeasuredValues(t *testing.T) {
	for _, row := range measured {
		for v, want := range map[Version]string{V4: row.v4, V5: row.v5} {
			settings := parse(t, row.text).Examine(v, 0).Settings
			got := settings[slices.IndexFunc(settings, func(s Setting) bool { return s.Key == row.key })]
			if got.Value != want {
				t.Errorf("%q in %s: got %+v, want %s", row.text, v, got, want)
			}
		}
	}
}

// raft turns on DLedger in three lines.
const raft = "enableDLegerCommitLog=true\ndLegerSelfId=n0\ndLegerPeers=n0-127.0.0.1:40911\n"

func TestExamine_FindsTheLineAndCorrectsIt(t *testing.T) {
	for _, c := range []struct {
		v          Version
		text, want string // want has the line, the consequence and the fix of each finding
	}{
		{V5, "", ""},
		{V5, "# \xbc\xaf\xc8\xba\r\nflushIntervalCommitLog : 200\r\n", ""},
		{V5, "\ufeff# comment\n//flushDiskType=SYNC_FLUSH\nstorePathRootDir=D:\\\\mq", "2 harmless "},
		{V5, "\r\n\rflushDiskType=SYNC_FLUSH # durable", "3 data loss flushDiskType=SYNC_FLUSH"},
		{V4, "flushDiskType=SYNC_FLUSH ", "1 data loss flushDiskType=SYNC_FLUSH"},
		{V5, "flushDiskType=SYNC_FLUSH ", ""},
		{V5, "flushDiskType=sync", "1 data loss flushDiskType=SYNC_FLUSH"},
		{V5, "flushDiskType=SYNCH_FLUSH", "1 data loss "},
		{V5, "flushDiskType＝SYNC_FLUSH", "1 data loss flushDiskType=SYNC_FLUSH"},
		{V5, "flush_disk_type=\"SYNC_FLUSH\"", "1 data loss flushDiskType=SYNC_FLUSH"},
		{V5, "fileReservedTime=48 ", "1 other fileReservedTime=48"},
		{V5, "fileReservedTime=7d", "1 data loss fileReservedTime=168"},
		{V5, "fileReservedTime=48\nfileReservedTime=120", "1 other "},
		{V5, "fileReservedTime=48\nfileReservedTime=48", "1 harmless "},
		{V5, "dataReadAheadEnable=true ", "1 performance dataReadAheadEnable=true"},
		{V5, "dataReadAheadEnable=no", "1 harmless dataReadAheadEnable=false"},
		{V4, "dataReadAheadEnable=false", "1 performance "},
		{V5, "warmMappedFileEnable=yes", "1 performance warmMapedFileEnable=true"},
		{V4, "mapedFileSizeCommitLog=16*1024*1024", "1 performance mappedFileSizeCommitLog=16777216"},
		{V5, "mappedFileSizeCommitLog=2147483648", "1 performance "},
		{V5, "mappedFileSizeCommitLog=0\nwarmMapedFileEnable=true", "1 other mappedFileSizeCommitLog=1073741824"},
		{V5, "stroePathCommitLog=/srv/log", "1 other storePathCommitLog=/srv/log"},
		{V5, "storePathIndex=/srv/index", "1 other "},
		{V5, `storePathRootDir=D:\mq\store`, "1 other storePathRootDir=D:/mq/store"},
		{V4, "storePathRootDir=/srv ", "1 other storePathRootDir=/srv"},
		{V5, "deleteWhen=04 # at night", "1 other deleteWhen=04"},
		{V5, "\ufeffflushIntervalCommitLog=200", "1 performance flushIntervalCommitLog=200"},
		{V5, "\ufeffbrokerName=a", "1 other brokerName=a"},
		{V5, "brokerName=a\\\nflushDiskType=SYNC_FLUSH", "2 data loss "},
		{V5, "diskMaxUsedSpaceRatio=99", "1 data loss diskMaxUsedSpaceRatio=75; 1 harmless diskMaxUsedSpaceRatio=95"},
		{V5, "diskSpaceWarningLevelRatio=95", "1 other diskSpaceWarningLevelRatio=90"},
		{V4, "listenPort=20911\nhaListenPort=20912", ""},
		{V4, "haListenPort=20912", "1 other "},
		{V4, "transientStorePoolEnable=true\nflushDiskType=SYNC_FLUSH", "1 performance transientStorePoolEnable=false"},
		{V5, "warmMapedFileEnable=true\nwriteWithoutMmap=true", "1 performance warmMapedFileEnable=false"},
		{V5, "transientStorePoolSize=3", "1 harmless "},
		{V4, "brokerRole=SYNC_MASTER\nsyncFlushTimeout=9000", ""},
		{V5, "mapedFileSizeConsumeQueue=300000", "1 harmless mappedFileSizeConsumeQueue=6000000"},
		{V5, "mappedFileSizeCommitLog=4096\nmapedFileSizeCommitLog=8192", "2 performance "},
		{V4, raft + "flushDiskType=SYNC_FLUSH", "4 data loss "},
		{V5, raft + "flushDiskType=ASYNC_FLUSH", ""},
		{V5, raft + "warmMapedFileEnable=true", "4 performance warmMapedFileEnable=false"},
		{V5, raft + "transientStorePoolEnable=true", "4 performance transientStorePoolEnable=false"},
		{V5, "transientStorePoolEnable=true\ntransientStorePoolSize=7", ""},
		{V5, "transientStorePoolEnable=true\ntransientStorePoolSize=1", "2 performance transientStorePoolSize=5"}, // apache/rocketmq#2439
		{V5, "transientStorePoolEnable=true\ntransientStorePoolSize=7\nwarmMapedFileEnable=true",
			"2 performance transientStorePoolSize=4"},
		{V5, "transientStorePoolEnable=true\ntransientStorePoolSize=8", "2 no start transientStorePoolSize=4"},

		// The keys of the broker, its network layer and its extensions.
		{V5, "waitTimeMillsInSendQueue=1s", "1 performance waitTimeMillsInSendQueue=1000"},
		{V4, "sendMesageThreadPoolNums=16", "1 performance sendMessageThreadPoolNums=16"},
		{V5, "serverWorkerThreads=16 ", "1 performance serverWorkerThreads=16"},
		{V5, "autoCreateTopicEnable=true # for tests", "1 other autoCreateTopicEnable=true"},
		{V5, "authenticationEnabled=true ", "1 other authenticationEnabled=true"},
		{V5, "objectStoreSecretKey=\"a #b\nmetricsExporterType=2\nrmqAddressServerDomain=ns", ""},
		{V5, "namesrvAddr=a:9876, b:9876", "1 other namesrvAddr=a:9876;b:9876"},
		{V5, "brokerId=1", "1 other "},
		{V5, "aclEnable=true", "1 other "},
		{V4, "aclEnable=true", ""},
		{V5, "filterServerNums=0", "1 harmless "},
		{V5, "maxCommitLogFilesNumber=100", "1 other "},

		// A misread line that prevents the start keeps its correction.
		{V5, "brokerRole=SLAVE\nbrokerId=1 ", "2 no start brokerId=1"},
		{V4, "namesrvAddr=a:9876 ", "1 no start namesrvAddr=a:9876"},

		// One threshold overtakes another.
		{V4, "diskMaxUsedSpaceRatio=88", "1 data loss diskMaxUsedSpaceRatio=75"},
		{V5, "diskMaxUsedSpaceRatio=84", ""},
		{V5, "diskMaxUsedSpaceRatio=88\ncleanFileForciblyEnable=false", ""},
		{V4, "diskMaxUsedSpaceRatio=92\ncleanFileForciblyEnable=false", "1 other diskMaxUsedSpaceRatio=75"},
		{V5, "diskSpaceCleanForciblyRatio=70", "1 data loss diskMaxUsedSpaceRatio=60"},
		{V5, "diskSpaceWarningLevelRatio=80", "1 data loss diskSpaceWarningLevelRatio=90"},
		{V5, "waitTimeMillsInSendQueue=2000", "1 performance osPageCacheBusyTimeOutMills=2000"},
		{V5, "waitTimeMillsInSendQueue=2000\nbrokerFastFailureEnable=false", "1 harmless "},
		{V5, "maxMessageSize=33554432", "1 other "},
		{V5, "brokerRole=SYNC_MASTER", "1 data loss inSyncReplicas=2"},
		{V5, "brokerRole=SYNC_MASTER\ninSyncReplicas=2", ""},

		// The worst consequence comes first.
		{
			V5, "abortFile=~/store/abort\nmyKey=1\nuseEpollNativeSelector=yes\nlistenPort=70000\nbrokerRole=SYNC",
			"5 data loss ; 4 no start ; 3 performance useEpollNativeSelector=true; 2 other ; 1 harmless ",
		},
	} {
		var got []string
		for _, f := range parse(t, c.text).Examine(c.v, 8<<30).Findings {
			got = append(got, fmt.Sprint(f.Line, " ", f.Consequence, " ", f.Fix))
		}
		if got := strings.Join(got, "; "); got != c.want {
			t.Errorf("%q in %s: got %q, want %q", c.text, c.v, got, c.want)
		}
	}
}

// Whether a broker starts was observed with RocketMQ 4.9.7 and 5.5.1.
func TestExamine_KnowsWhetherTheBrokerStarts(t *testing.T) {
	for _, c := range []struct {
		version Version // empty for both
		text    string
		starts  bool
	}{
		{"", "brokerRole=SLAVE\nbrokerId=0", false},
		{"", "brokerRole=SLAVE\nbrokerId=1", true},
		{V5, "brokerRole=SLAVE\nenableControllerMode=true", true},
		{"", raft, true},
		{V5, raft + "enableControllerMode=true", false},
		{"", raft + "dLegerSelfId=n1", false},
		{V5, raft + "dLegerPeers=n0-127.0.0.1:10911", false},
		{V5, raft + "dLegerPeers=n0-127.0.0.1:10912", true},
		{"", "enableDLegerCommitLog=true", false},
		{"", "namesrvAddr=127.0.0.1", false},
		{"", "namesrvAddr=127.0.0.1:9876 # main", false},
		{"", "namesrvAddr=127.0.0.1:9876,127.0.0.2:9876", true},
		{V5, "namesrvAddr=127.0.0.1:9876;", true},
		{V4, "namesrvAddr=", false},
		{V5, "namesrvAddr=", true},
		{"", "listenPort=65535", false},
		{V5, "haListenPort=70000", false},
		{V4, "haListenPort=10911", true},
		{V5, "haListenPort=10911", false},
		{V5, "haListenPort=10909", false},
		{V5, "bindAddress=127.0.0.1 # local", false},
		{"", "messageDelayLevel=1s,5s", false},
		{"", "sendMessageThreadPoolNums=0", false},
		{"", "sendThreadPoolQueueCapacity=0", false},
		{"", "cleanResourceInterval=0", false},
		{"", "serverWorkerThreads=0", false},
		{"", "serverSelectorThreads=-1", false},
		{V5, "serverSelectorThreads=0", true},
		{V5, "batchDispatchRequestThreadPoolNums=0", true},
		{"", "writeBufferLowWaterMark=2000\nwriteBufferHighWaterMark=1000", false},
	} {
		for _, v := range versions {
			findings := parse(t, c.text).Examine(v, 0).Findings
			starts := !slices.ContainsFunc(findings, func(f Finding) bool { return f.Consequence == NoStart })
			if (c.version == "" || c.version == v) && starts != c.starts {
				t.Errorf("%q in %s: starts is %t, want %t: %+v", c.text, v, starts, c.starts, findings)
			}
		}
	}
}

func TestExamine_AcceptsEveryDefault(t *testing.T) {
	for _, v := range versions {
		defaults := make(map[string]string)
		for key, k := range v.keys() {
			if k.defaultValue != "" {
				defaults[key] = k.defaultValue
			}
		}
		allDefaults := parse(t, "").WithOverrides(defaults)
		if findings := parse(t, string(allDefaults)).Examine(v, 0).Findings; len(findings) > 0 {
			t.Errorf("%s: %+v", v, findings)
		}
	}
}

func TestExamine_SortsOutTheSamples(t *testing.T) {
	for name, want := range map[string]string{
		"buried":             "8 data loss",
		"busy-advice":        "3 performance",
		"busy-keys":          "1 performance; 2 performance; 3 performance; 4 performance",
		"invented-key":       "1 other",
		"no-start-slave-id0": "2 no start",
		"not-durable":        "2 data loss; 3 data loss; 4 performance",
		"ratio88":            "1 data loss",
		"tutorial":           "13 data loss; 8 other; 15 other",
	} {
		f, err := Load("testdata/" + name + ".conf")
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, p := range f.Examine(V5, 0).Problems() {
			got = append(got, fmt.Sprint(p.Line, " ", p.Consequence))
		}
		if got := strings.Join(got, "; "); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestLoad_SaysWhatAForeignFileIs(t *testing.T) {
	for text, guess := range map[string]string{
		"":                          "",
		"flushDiskType: SYNC_FLUSH": "",
		"brokerName=a\nmy.key=1":    "",
		"2026-01-05 04:00:11 INFO main - brokerName=a in C:\\users\n\tat a.B.c(B.java:1)": "log",
		strings.Repeat("2026-01-05 04:00:11 WARN main - slow\n", maxFileBytes/30):         "log",
		"0.000,1.000,0.100,HISTFAAAAFN":                                                   "HdrHistogram",
		"name: sizes\ntopics: 1":                                                          "YAML",
		"{\n  \"namesrvAddr\": \"a:9876\"\n}":                                             "JSON",
		"<?xml version=\"1.0\"?>\n<configuration/>":                                       "XML",
		"#!/bin/sh\nJAVA_OPT=-Xmx8g":                                                      "shell",
		"broker.id=0\nlog.dirs=/data":                                                     "another program",
		"tickTime=2000\ndataDir=/zk\ninitLimit=5\nclientPort=2181":                        "no key",
	} {
		path := filepath.Join(t.TempDir(), "broker.conf")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Load(path); (err == nil) != (guess == "") || err != nil && !strings.Contains(err.Error(), guess) {
			t.Errorf("%.80q: got error %v, want the guess %q", text, err, guess)
		}
	}
}

func TestExamine_NeverShowsASecret(t *testing.T) {
	for _, text := range []string{
		"secretKey=hunter2", "secretKey=hunter2\nsecretKey=hunter2", "\ufeffsecretKey=hunter2", "hunter2", "hunter2==",
		"\ufeffhunter2", "secretKey＝hunter2",
		"storePathRootDir=/srv\\\nsecretKey=hunter2", "deleteWhen=04\\\nsecretKey=hunter2",
		"flushDiskType=SYNC_FLUSH secretKey=hunter2", "storePathRootDir=/srv # hunter2",
		"stroePathRootDir=/srv\\\nsecretKey=hunter2",
		"objectStoreSecretKey=hunter2\nobjectStoreSecretKey=hunter2x", "objectStoreSecretKye=hunter2",
		"\ufeffsocksProxyConfig=hunter2",
	} {
		f := parse(t, text)
		out, _ := json.Marshal([]any{f.Examine(V5, 1), f.ChangedSettings(V5)})
		if strings.Contains(string(out), "hunter2") {
			t.Errorf("the secret in %q is shown", text)
		}
	}
}

func TestChangedSettings_HasChangesButNoText(t *testing.T) {
	threads := V5.keys()["sendMessageThreadPoolNums"].defaultValue // another machine has another default
	got := parse(t, "storePathRootDir=/srv\nhaMasterAddress=a:1\nnamesrvAddr=a:1\nbrokerName=a\nfileReservedTime=072\n"+
		"flushIntervalCommitLog=+0200\nwarmMapedFileEnable=TRUE\ndeleteWhen=03\nmessageDelayLevel=/srv\nmaxIndexNum=x\n"+
		"waitTimeMillsInSendQueue=400\nserverWorkerThreads=8\nslaveReadEnable=true \nuserCacheMaxNum=1\n"+
		"sendMessageThreadPoolNums="+threads).ChangedSettings(V5)
	want := map[string]string{
		"flushIntervalCommitLog": "200", "warmMapedFileEnable": "true", "deleteWhen": "03",
		"waitTimeMillsInSendQueue": "400", "sendMessageThreadPoolNums": threads,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestParse_RejectsWhatIsNotAConfiguration(t *testing.T) {
	for name, text := range map[string]string{
		"binary": "\x7fELF\x02\x00", "huge": strings.Repeat("a=1\n", maxFileBytes/4+1), "UTF-16": "\xff\xfea\x00",
		"malformed escape": `storePathRootDir=C:\users`, "short escape": `a=\u12`,
	} {
		if _, err := Parse([]byte(text)); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

// checkInvariants checks that an edit changes only its keys, and that a corrected line is correct.
func checkInvariants(t *testing.T, data []byte) {
	f, err := Parse(data)
	if err != nil || len(data) > maxFileBytes/2 {
		return
	}
	edited := parse(t, string(f.WithOverrides(someChanges)))
	for key, e := range edited.lastEntry {
		want, ok := someChanges[key]
		if !ok {
			want, ok = f.lastEntry[key].value, f.lastEntry[key].line > 0
		}
		if !ok || e.value != want {
			t.Errorf("%q: after the edit, %q is %q, want %q", data, key, e.value, want)
		}
	}
	for key := range f.lastEntry {
		if edited.lastEntry[key].line == 0 {
			t.Errorf("%q: the edit lost %q", data, key)
		}
	}
	for key := range someChanges {
		if edited.lastEntry[key].line == 0 {
			t.Errorf("%q: the edit did not set %q", data, key)
		}
	}
	for _, v := range versions {
		for _, finding := range f.Examine(v, 1<<30).Findings {
			if finding.Line < 1 || finding.Problem == "" || finding.Effect == "" || finding.Fix+finding.Advice == "" {
				t.Errorf("%q: incomplete finding %+v", data, finding)
			}
			for _, e := range parse(t, finding.Fix).entries {
				k := v.keys()[e.key]
				value, ok := k.parse(v, e.value)
				if !readsAsIntended(e, k, value, ok) {
					problem := (&checker{version: v}).whyMisread(e, k)
					t.Errorf("%q: the fix %q is wrong too: %s", data, finding.Fix, problem)
				}
			}
		}
	}
}

func TestGeneratedFiles_CanBeCheckedAndEdited(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	for _, data := range generate(300) {
		checkInvariants(t, data)
	}
}

func FuzzFile(f *testing.F) {
	for _, data := range append(samples(f), generate(5)...) {
		f.Add(data)
	}
	for _, row := range measured {
		f.Add([]byte(row.text))
	}
	f.Fuzz(checkInvariants)
}
