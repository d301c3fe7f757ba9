package brokerconf

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"commitlab/bench/internal/human"
)

// Setting is a setting with the value that a broker uses after reading the file.
type Setting struct {
	Key     string `json:"key"`
	Value   string `json:"value"`
	Default string `json:"default"`
	Line    int    `json:"line,omitempty"` // line that sets the key; 0 if absent or ignored
}

// Report is the result of checking a broker.conf with File.Examine.
type Report struct {
	RocketMQ    Version   `json:"rocketmq"`
	MemoryBytes int64     `json:"memory_bytes"`
	LockedBytes int64     `json:"locked_bytes"` // minimum that the pool and warmed files lock
	Findings    []Finding `json:"findings"`     // the worst consequence first, then by line
	Settings    []Setting `json:"settings"`     // all settings, sorted by key
}

// FormatMemory returns LockedBytes and MemoryBytes in the form that the findings use.
func (r Report) FormatMemory() (locked, total string) {
	return human.Size(r.LockedBytes), human.Size(r.MemoryBytes)
}

// Problems returns the findings that are not harmless. It relies on r.Findings being sorted with
// the harmless ones last.
func (r Report) Problems() []Finding {
	if i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Consequence == Harmless }); i >= 0 {
		return r.Findings[:i]
	}
	return r.Findings
}

// Examine checks the file for a broker of version v. The report lists the mistakes in the file and
// the settings that the broker would use. If memoryBytes is positive, Examine also checks that the
// store locks less memory than that.
func (f *File) Examine(v Version, memoryBytes int64) Report {
	c := checker{File: f, version: v, effective: f.settingsAsRead(v)}
	c.Report = Report{RocketMQ: v, MemoryBytes: memoryBytes}
	c.Findings = []Finding{} // so that JSON has [] instead of null
	c.applyBrokerRules()
	for _, e := range f.entries {
		if k, ok := v.keys()[e.key]; ok {
			c.checkSetting(e, k)
		} else {
			c.checkUnknownKey(e)
		}
		c.checkContinuation(e)
	}
	c.checkStart()
	c.checkThresholds()
	c.checkMemory()
	rank := func(finding Finding) int { return slices.Index(consequencesWorstFirst, finding.Consequence) }
	slices.SortStableFunc(c.Findings, func(a, b Finding) int {
		return cmp.Or(rank(a)-rank(b), a.Line-b.Line)
	})
	c.Settings = c.usedSettings()
	return c.Report
}

// usedSettings returns all settings with the values that the broker uses, sorted by key. A setting
// has a line number only if the file gives it a valid value.
func (c *checker) usedSettings() (settings []Setting) {
	for _, key := range slices.Sorted(maps.Keys(c.effective)) {
		s := Setting{Key: key, Value: c.printableValue(key), Default: c.version.keys()[key].defaultValue}
		if c.setsValidValue(c.version, key) {
			s.Line = c.lastEntry[key].line
		}
		settings = append(settings, s)
	}
	return settings
}

// A checker builds the report of one file.
type checker struct {
	*File
	Report
	version   Version
	effective values // every setting, with the value that a running broker would use
}

// enableDLedgerKey is the key that turns on DLedger, RocketMQ's Raft-based replacement for the
// commit log. DLedger creates and flushes its own files.
const enableDLedgerKey = "enableDLegerCommitLog"

// applyBrokerRules changes c.effective as a running broker does. After reading broker.conf, a
// broker overrides or limits some values, either at start-up or in the store's background services.
func (c *checker) applyBrokerRules() {
	set := func(key string, n int64) { c.effective[key] = strconv.FormatInt(n, 10) }
	usesDLedger := c.effective.isTrue(enableDLedgerKey) // RocketMQ's Raft-based commit log
	if c.effective.isTrue("writeWithoutMmap") || usesDLedger {
		c.effective["warmMapedFileEnable"] = "false"
	}
	if usesDLedger {
		c.effective["flushDiskType"] = "ASYNC_FLUSH"
		set("brokerId", -1) // until a leader is elected
	} else if c.effective["brokerRole"] != "SLAVE" && !c.effective.isTrue("enableControllerMode") {
		set("brokerId", 0) // the ID of a master
	}
	fileSetsHAPort := c.setsValidValue(c.version, "haListenPort") && c.effective.number("haListenPort") > 0
	if c.version == V4 || !fileSetsHAPort { // 4.9 ignores the port in the file
		set("haListenPort", c.effective.number("listenPort")+1)
	}
	if c.version != V4 {
		limitTo := func(key string, low, high int64) { set(key, min(max(c.effective.number(key), low), high)) }
		limitTo("diskSpaceWarningLevelRatio", 35, 90)
		limitTo("diskSpaceCleanForciblyRatio", 30, 85)
	}
}

// adjustmentMessages holds, by key, the message that is shown when RocketMQ limits or rounds the
// value of a setting. limitOrRound and applyBrokerRules compute the adjusted values.
var adjustmentMessages = map[string]string{
	"diskMaxUsedSpaceRatio":       "the value is limited to between 10 and 95",
	"diskSpaceWarningLevelRatio":  "the value is limited to between 35 and 90",
	"diskSpaceCleanForciblyRatio": "the value is limited to between 30 and 85",
	"mappedFileSizeConsumeQueue":  "the size is rounded up to a multiple of 20 bytes",
	"timerPrecisionMs":            "the value is rounded to 100, 200, 500 or 1000",
}

// prerequisites lists the settings that matter only if another setting has a certain value.
var prerequisites = []struct {
	key, value string
	dependents []string
}{
	{"transientStorePoolEnable", "true", []string{
		"transientStorePoolSize", "fastFailIfNoBufferInStorePool",
		"commitIntervalCommitLog", "commitCommitLogLeastPages", "commitCommitLogThoroughInterval",
	}},
	{enableDLedgerKey, "true", []string{"dLegerGroup", "dLegerPeers", "dLegerSelfId", "storePathDLedgerCommitLog"}},
	{"flushDiskType", "ASYNC_FLUSH", []string{
		"flushCommitLogLeastPages", "flushCommitLogThoroughInterval", "flushCommitLogTimed", "flushIntervalCommitLog",
	}},
	{"warmMapedFileEnable", "true", []string{"flushLeastPagesWhenWarmMapedFile"}},
	{"flushDiskType", "SYNC_FLUSH", []string{"flushLeastPagesWhenWarmMapedFile"}},
	{"enableConsumeQueueExt", "true", []string{"mappedFileSizeConsumeQueueExt", "bitMapLengthConsumeQueueExt"}},
	{"brokerFastFailureEnable", "true", []string{"waitTimeMillsInSendQueue", "waitTimeMillsInPullQueue"}},
	{"useABSLock", "false", []string{"useReentrantLockWhenPutMessage"}},
}

// addFinding reports a finding at the line of an entry.
func (c *checker) addFinding(e entry, f Finding) {
	f.Line = e.line
	f.Key = cmp.Or(f.Key, e.key)
	c.Findings = append(c.Findings, f)
}

// firstEntryOf tries the keys in order, and returns the entry of the first one that appears in the
// file. It returns the zero entry if none appears.
func (c *checker) firstEntryOf(keys ...string) entry {
	for _, key := range keys {
		if e, ok := c.lastEntry[key]; ok {
			return e
		}
	}
	return entry{}
}

var oneWord = regexp.MustCompile(`^[!-~]{0,200}$`)

// printableValue returns the value that RocketMQ uses for key, or "(see line N)" if printing it
// could reveal a secret. That applies to keys that hold secrets. It also applies to malformed
// strings, which may accidentally include other text, such as a password on the next line.
func (c *checker) printableValue(key string) string {
	value := c.effective[key]
	source, inFile := c.lastEntry[key]
	if !inFile && strings.HasPrefix(key, "storePath") && value != "" {
		source = c.lastEntry["storePathRootDir"] // an unset path is derived from the root directory
	}
	k := c.version.keys()[key]
	if k.kind != "string" || value == k.defaultValue {
		return value
	}
	isOneWord := !source.isMultiline && oneWord.MatchString(value)
	wellFormed := isOneWord || matchesFormat(key, value)
	if wellFormed && !k.mayBeSecret {
		return value
	}
	return fmt.Sprintf("(see line %d)", source.line)
}

// describeUsedValue returns a sentence of the form "RocketMQ uses key=value". The sentence also
// says if that value is the default and, for some keys, what its consequence is.
func (c *checker) describeUsedValue(key string) string {
	text := fmt.Sprintf("RocketMQ uses %s=%s", key, c.printableValue(key))
	if c.effective[key] == c.version.keys()[key].defaultValue {
		switch {
		case c.effective[key] == "": // such a default may depend on the broker's host
			return "RocketMQ uses the default of " + key
		case cpuDependentDefaults[key] > 0:
			return fmt.Sprintf("%s, the default for %d CPUs", text, runtime.NumCPU())
		}
		text += ", the default"
	}
	switch {
	case key == "flushDiskType" && c.effective[key] == "ASYNC_FLUSH" && !c.effective.isTrue(enableDLedgerKey):
		text += ", so a power failure can lose acknowledged messages"
	case key == "fileReservedTime":
		text += ", so messages expire after " + c.effective[key] + " hours"
	}
	return text
}

// checkSetting checks a line that sets a known key. It adds a finding for the first of these
// problems that applies:
//
//   - A later line sets the key again.
//   - RocketMQ misreads the value.
//   - RocketMQ replaces the value, or cannot use it.
//   - The value is not the default, but another setting makes it irrelevant.
func (c *checker) checkSetting(e entry, k keyInfo) {
	if last := c.lastEntry[e.key]; last.line != e.line {
		c.addFinding(e, c.repeatedKeyFinding(e, last, k))
		return
	}
	value, parsed := k.parse(c.version, e.value)
	if !readsAsIntended(e, k, value, parsed) {
		c.addFinding(e, c.misreadValueFinding(e, k, parsed))
		return
	}
	if f, ok := c.ineffectiveValueFinding(e.key, k, value); ok {
		c.addFinding(e, f)
	} else if value != k.defaultValue {
		c.checkPrerequisites(e)
	}
}

// repeatedKeyFinding returns the finding for the entry e, which a later entry with the same key
// overrides. The finding is harmless if both have the same value.
func (c *checker) repeatedKeyFinding(e, override entry, k keyInfo) Finding {
	f := Finding{Consequence: Harmless, Effect: c.describeUsedValue(e.key), Advice: "delete one of the two lines"}
	f.Problem = fmt.Sprintf("line %d sets the key again, and only the last line counts", override.line)
	if override.value != e.value {
		intended := c.suggestFix(new(Finding), e.key, k, e) // only the guessed value is needed
		f.Consequence = c.consequence(e.key, intended)
	}
	return f
}

// misreadValueFinding returns the finding for an entry whose value RocketMQ does not read as
// intended. The argument parsed says whether RocketMQ can convert the value to the key's type at
// all.
func (c *checker) misreadValueFinding(e entry, k keyInfo, parsed bool) Finding {
	f := Finding{Problem: c.whyMisread(e, k), Effect: c.describeUsedValue(e.key)}
	intended := c.suggestFix(&f, e.key, k, e)
	f.Consequence = c.consequence(e.key, intended)
	switch {
	case !parsed:
		f.Effect = "the line is ignored; " + f.Effect
	case e.key == "deleteWhen":
		f.Effect = "expired files are not deleted on schedule, so the disk can fill up"
	case k.kind == "string":
		f.Effect = "RocketMQ uses a different value than intended"
	}
	return f
}

// ineffectiveValueFinding returns a finding if RocketMQ reads a value correctly, but then replaces
// it or cannot use it. fileValue is the value that broker.conf gives to key, in canonical form.
func (c *checker) ineffectiveValueFinding(key string, k keyInfo, fileValue string) (f Finding, found bool) {
	effectiveValue := c.effective[key]
	isOverridden := fileValue != effectiveValue
	dledgerLine := c.lastEntry[enableDLedgerKey].line // DLedger is RocketMQ's Raft-based commit log
	f = Finding{Consequence: Other, Effect: c.describeUsedValue(key)}
	switch {
	case key == "transientStorePoolEnable" && isOverridden:
		causeKey := c.effective.poolDisabledBy(c.version)
		f.Consequence = Performance
		f.Problem = fmt.Sprintf("%s=%s in line %d disables the transient store pool",
			causeKey, c.effective[causeKey], c.lastEntry[causeKey].line)
		f.Fix = key + "=false"
	case key == "transientStorePoolEnable" && effectiveValue == "true" && c.effective.isTrue(enableDLedgerKey):
		f.Consequence = Performance
		f.Problem = fmt.Sprintf("line %d enables DLedger, and DLedger does not use the transient store pool",
			dledgerLine)
		f.Effect = "the pool takes its memory, but no message passes through it"
		f.Fix = key + "=false"
	case key == "transientStorePoolSize" && c.effective.isTrue("transientStorePoolEnable") &&
		c.effective.number(key) < minBuffers:
		f.Consequence = Performance
		f.Problem = "the current and the next log file each take a buffer, which leaves none free"
		f.Effect = "the broker rejects messages with [REJECTREQUEST]system busy"
		f.Fix = key + "=" + k.defaultValue
	case key == "flushDiskType" && isOverridden:
		f.Consequence = DataLoss
		f.Problem = fmt.Sprintf("line %d enables DLedger, and DLedger always flushes asynchronously", dledgerLine)
		f.Effect = "an acknowledged message has reached most of the replicas, but perhaps none of their disks"
		f.Advice = "delete the line; synchronous flush needs a broker without DLedger"
	case key == "warmMapedFileEnable" && isOverridden:
		causeKey := "writeWithoutMmap"
		if c.effective.isTrue(enableDLedgerKey) {
			causeKey = enableDLedgerKey
		}
		f.Consequence = Performance
		f.Problem = fmt.Sprintf("%s=true in line %d disables the warm-up of new commit log files",
			causeKey, c.lastEntry[causeKey].line)
		f.Fix = key + "=false"
	case key == "haListenPort" && c.version == V4 && isOverridden:
		f.Problem = "RocketMQ 4.9 always uses listenPort + 1"
		f.Advice = "delete the line"
	case key == "brokerId" && isOverridden && !c.effective.isTrue(enableDLedgerKey):
		f.Problem = "the broker is a master, and a master always has the ID 0"
		f.Advice = "for a slave, set brokerRole=SLAVE; otherwise delete the line"
	case key == "aclEnable" && c.version != V4 && effectiveValue == "true":
		f.Problem = "RocketMQ 5.5 still has this key, but no longer the access control that it enabled"
		f.Effect = "the line keeps no client out"
		f.Advice = "delete the line, and use authenticationEnabled and authorizationEnabled"
	case strings.HasPrefix(key, "mappedFileSize") && c.effective.number(key) <= 0:
		f.Problem = "the size in use is not positive"
		f.Effect = "the store cannot create these files"
		f.Fix = key + "=" + k.defaultValue
	case adjustmentMessages[key] != "" && isOverridden: // RocketMQ has limited or rounded the value
		f.Consequence = Harmless
		if strings.HasPrefix(key, "diskSpace") { // thresholds for forced deletion and refused sends
			f.Consequence = c.consequence(key, fileValue)
		}
		f.Problem = adjustmentMessages[key]
		f.Fix = key + "=" + effectiveValue
	default:
		return Finding{}, false
	}
	return f, true
}

// checkPrerequisites adds a finding if an entry has no effect because a setting that it depends on
// has the wrong value.
func (c *checker) checkPrerequisites(e entry) {
	for _, required := range prerequisites {
		actual, known := c.effective[required.key]
		applies := known && slices.Contains(required.dependents, e.key)
		if !applies || actual == required.value {
			continue
		}
		f := Finding{
			Consequence: Harmless,
			Problem:     fmt.Sprintf("this setting takes effect only if %s=%s", required.key, required.value),
			Effect:      fmt.Sprintf("the line changes nothing, because RocketMQ uses %s=%s", required.key, actual),
			Advice:      "delete the line, or check " + required.key,
		}
		if required.key == enableDLedgerKey { // the author seems to expect replicas
			f.Consequence = Other
		}
		c.addFinding(e, f)
		return
	}
}

// checkContinuation reports settings that are lost because the previous line ends with a
// backslash. RocketMQ reads such a setting as a continuation of the value of entry e.
func (c *checker) checkContinuation(e entry) {
	_, offset := cutLine(c.data, e.startOffset) // skip the entry's first line
	for lineNumber := e.line + 1; offset < e.endOffset; lineNumber++ {
		var line string
		line, offset = cutLine(c.data, offset)
		key, value, _ := strings.Cut(line, "=")
		key = strings.TrimSpace(key)
		if _, isSetting := c.effective[key]; isSetting {
			c.addFinding(entry{key: key, line: lineNumber}, Finding{
				Consequence: c.consequence(key, strings.TrimSpace(value)),
				Problem: fmt.Sprintf("line %d ends with a backslash, so RocketMQ reads this line as part of the previous setting's value",
					lineNumber-1),
				Effect: c.describeUsedValue(key),
				Advice: fmt.Sprintf("remove the backslash at the end of line %d", lineNumber-1),
			})
		}
	}
}
