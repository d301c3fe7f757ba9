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

// Problems returns the findings that are not harmless. They are the start of r.Findings.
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
	c := checker{File: f, v: v, used: f.resolve(v)}
	c.Report = Report{RocketMQ: v, MemoryBytes: memoryBytes, Findings: []Finding{}}
	c.applyBrokerRules()
	for _, e := range f.entries {
		if k, ok := v.keys()[e.key]; ok {
			c.checkSetting(e, k)
		} else {
			c.checkKey(e)
		}
		c.checkContinuation(e)
	}
	c.checkStart()
	c.checkThresholds()
	c.checkMemory()
	slices.SortStableFunc(c.Findings, func(a, b Finding) int {
		byConsequence := slices.Index(consequences, a.Consequence) - slices.Index(consequences, b.Consequence)
		return cmp.Or(byConsequence, a.Line-b.Line)
	})
	for _, key := range slices.Sorted(maps.Keys(c.used)) {
		s := Setting{Key: key, Value: c.show(key), Default: v.keys()[key].standard}
		if f.sets(v, key) {
			s.Line = f.last[key].line
		}
		c.Settings = append(c.Settings, s)
	}
	return c.Report
}

// A checker builds the report of one file.
type checker struct {
	*File
	Report
	v    Version
	used values
}

// dledger is the key that turns on DLedger, RocketMQ's Raft-based replacement for the commit log.
// DLedger creates and flushes its own files.
const dledger = "enableDLegerCommitLog"

// applyBrokerRules adjusts the effective settings (c.used) as a running broker does. After reading
// broker.conf, a broker overrides or limits some values, either at start-up or in the store's
// background services.
func (c *checker) applyBrokerRules() {
	set := func(key string, n int64) { c.used[key] = strconv.FormatInt(n, 10) }
	if c.used.on("writeWithoutMmap") || c.used.on(dledger) {
		c.used["warmMapedFileEnable"] = "false"
	}
	if c.used.on(dledger) {
		c.used["flushDiskType"] = "ASYNC_FLUSH"
		set("brokerId", -1) // until a leader is elected
	} else if c.used["brokerRole"] != "SLAVE" && !c.used.on("enableControllerMode") {
		set("brokerId", 0)
	}
	if c.v == V4 || !c.sets(c.v, "haListenPort") || c.used.number("haListenPort") <= 0 {
		set("haListenPort", c.used.number("listenPort")+1)
	}
	if c.v != V4 {
		set("diskSpaceWarningLevelRatio", min(max(c.used.number("diskSpaceWarningLevelRatio"), 35), 90))
		set("diskSpaceCleanForciblyRatio", min(max(c.used.number("diskSpaceCleanForciblyRatio"), 30), 85))
	}
}

// adjustments holds, by key, the message that is shown when RocketMQ limits or rounds the value of
// a setting. The functions clamp and applyBrokerRules compute the adjusted values.
var adjustments = map[string]string{
	"diskMaxUsedSpaceRatio":       "the value is limited to between 10 and 95",
	"diskSpaceWarningLevelRatio":  "the value is limited to between 35 and 90",
	"diskSpaceCleanForciblyRatio": "the value is limited to between 30 and 85",
	"mappedFileSizeConsumeQueue":  "the size is rounded up to a multiple of 20 bytes",
	"timerPrecisionMs":            "the value is rounded to 100, 200, 500 or 1000",
}

// needs lists the settings that matter only if another setting has a certain value.
var needs = []struct {
	key, value string
	dependents []string
}{
	{"transientStorePoolEnable", "true", []string{
		"transientStorePoolSize", "fastFailIfNoBufferInStorePool",
		"commitIntervalCommitLog", "commitCommitLogLeastPages", "commitCommitLogThoroughInterval",
	}},
	{dledger, "true", []string{"dLegerGroup", "dLegerPeers", "dLegerSelfId", "storePathDLedgerCommitLog"}},
	{"flushDiskType", "ASYNC_FLUSH", []string{
		"flushCommitLogLeastPages", "flushCommitLogThoroughInterval", "flushCommitLogTimed", "flushIntervalCommitLog",
	}},
	{"warmMapedFileEnable", "true", []string{"flushLeastPagesWhenWarmMapedFile"}},
	{"flushDiskType", "SYNC_FLUSH", []string{"flushLeastPagesWhenWarmMapedFile"}},
	{"enableConsumeQueueExt", "true", []string{"mappedFileSizeConsumeQueueExt", "bitMapLengthConsumeQueueExt"}},
	{"brokerFastFailureEnable", "true", []string{"waitTimeMillsInSendQueue", "waitTimeMillsInPullQueue"}},
	{"useABSLock", "false", []string{"useReentrantLockWhenPutMessage"}},
}

// add reports a finding at the line of an entry.
func (c *checker) add(e entry, f Finding) {
	f.Line = e.line
	f.Key = cmp.Or(f.Key, e.key)
	c.Findings = append(c.Findings, f)
}

// firstSet returns the entry of the first of the keys that the file has a line for.
func (c *checker) firstSet(keys ...string) entry {
	for _, key := range keys {
		if e, ok := c.last[key]; ok {
			return e
		}
	}
	return entry{}
}

var oneWord = regexp.MustCompile(`^[!-~]{0,200}$`)

// show returns the value that RocketMQ uses for key, in a form that is safe to print. A string
// value can accidentally include other text, such as a password on the next line. If the value may
// contain such text or be a secret itself, show returns "(see line N)" instead.
func (c *checker) show(key string) string {
	value := c.used[key]
	e := c.last[key]
	if e.line == 0 && strings.HasPrefix(key, "storePath") && value != "" {
		e = c.last["storePathRootDir"] // the path is derived from it
	}
	k := c.v.keys()[key]
	if k.kind != "string" || value == k.standard {
		return value
	}
	isOneWord := !e.continued && oneWord.MatchString(value)
	hasNoOtherText := isOneWord || matchesFormat(key, value)
	if hasNoOtherText && !k.secret {
		return value
	}
	return fmt.Sprintf("(see line %d)", e.line)
}

// uses returns a sentence of the form "RocketMQ uses key=value". For some keys, the sentence also
// states the consequence of that value.
func (c *checker) uses(key string) string {
	text := fmt.Sprintf("RocketMQ uses %s=%s", key, c.show(key))
	if c.used[key] == c.v.keys()[key].standard {
		switch {
		case c.used[key] == "":
			return "RocketMQ uses the default of " + key
		case cpuDefaults[key] > 0:
			return fmt.Sprintf("%s, the default for %d CPUs", text, runtime.NumCPU())
		}
		text += ", the default"
	}
	switch {
	case key == "flushDiskType" && c.used[key] == "ASYNC_FLUSH" && !c.used.on(dledger):
		text += ", so a power failure can lose acknowledged messages"
	case key == "fileReservedTime":
		text += ", so messages expire after " + c.used[key] + " hours"
	}
	return text
}

// checkSetting checks a line that sets a known key, and adds a finding if there is a problem.
func (c *checker) checkSetting(e entry, k keyInfo) {
	if last := c.last[e.key]; last.line != e.line {
		c.add(e, c.repeatedKey(e, last, k))
		return
	}
	value, parsed := k.parse(c.v, e.value)
	if !readsAsIntended(e, k, value, parsed) {
		c.add(e, c.misreadValue(e, k, parsed))
		return
	}
	if f, ok := c.ineffectiveValue(e.key, k, value); ok {
		c.add(e, f)
	} else if value != k.standard {
		c.checkNeeds(e)
	}
}

// repeatedKey returns the finding for an entry whose key is set again by the entry last.
func (c *checker) repeatedKey(e, last entry, k keyInfo) Finding {
	f := Finding{Consequence: Harmless, Effect: c.uses(e.key), Advice: "delete one of the two lines"}
	f.Problem = fmt.Sprintf("line %d sets the key again, and only the last line counts", last.line)
	if last.value != e.value {
		intended := c.correct(new(Finding), e.key, k, e)
		f.Consequence = c.consequence(e.key, intended)
	}
	return f
}

// misreadValue returns the finding for an entry whose value RocketMQ does not read as intended.
func (c *checker) misreadValue(e entry, k keyInfo, parsed bool) Finding {
	f := Finding{Problem: c.whyMisread(e, k), Effect: c.uses(e.key)}
	intended := c.correct(&f, e.key, k, e)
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

// ineffectiveValue returns a finding if RocketMQ reads a value correctly, but then replaces it or
// cannot use it.
func (c *checker) ineffectiveValue(key string, k keyInfo, value string) (f Finding, found bool) {
	used := c.used[key]
	replaced := value != used
	dledgerLine := c.last[dledger].line
	f = Finding{Consequence: Other, Effect: c.uses(key)}
	switch {
	case key == "transientStorePoolEnable" && replaced:
		by := c.used.poolDisabledBy(c.v)
		f.Consequence = Performance
		f.Problem = fmt.Sprintf("%s=%s in line %d disables the transient store pool", by, c.used[by], c.last[by].line)
		f.Fix = key + "=false"
	case key == "transientStorePoolEnable" && used == "true" && c.used.on(dledger):
		f.Consequence = Performance
		f.Problem = fmt.Sprintf("line %d enables DLedger, and DLedger does not use the transient store pool",
			dledgerLine)
		f.Effect = "the pool takes its memory, but no message passes through it"
		f.Fix = key + "=false"
	case key == "flushDiskType" && replaced:
		f.Consequence = DataLoss
		f.Problem = fmt.Sprintf("line %d enables DLedger, and DLedger always flushes asynchronously", dledgerLine)
		f.Effect = "an acknowledged message has reached most of the replicas, but perhaps none of their disks"
		f.Advice = "delete the line; synchronous flush needs a broker without DLedger"
	case key == "warmMapedFileEnable" && replaced:
		by := "writeWithoutMmap"
		if c.used.on(dledger) {
			by = dledger
		}
		f.Consequence = Performance
		f.Problem = fmt.Sprintf("%s=true in line %d disables the warm-up of new commit log files", by, c.last[by].line)
		f.Fix = key + "=false"
	case key == "haListenPort" && c.v == V4 && replaced:
		f.Problem = "RocketMQ 4.9 always uses listenPort + 1"
		f.Advice = "delete the line"
	case key == "brokerId" && replaced && !c.used.on(dledger):
		f.Problem = "the broker is a master, and a master always has the ID 0"
		f.Advice = "for a slave, set brokerRole=SLAVE; otherwise delete the line"
	case key == "aclEnable" && c.v != V4 && used == "true":
		f.Problem = "RocketMQ 5.5 still has this key, but no longer the access control that it enabled"
		f.Effect = "the line keeps no client out"
		f.Advice = "delete the line, and use authenticationEnabled and authorizationEnabled"
	case strings.HasPrefix(key, "mappedFileSize") && c.used.number(key) <= 0:
		f.Problem = "the size in use is not positive"
		f.Effect = "the store cannot create these files"
		f.Fix = key + "=" + k.standard
	case adjustments[key] != "" && replaced:
		f.Consequence = Harmless
		if strings.HasPrefix(key, "diskSpace") {
			f.Consequence = c.consequence(key, value)
		}
		f.Problem = adjustments[key]
		f.Fix = key + "=" + used
	default:
		return Finding{}, false
	}
	return f, true
}

// checkNeeds adds a finding if an entry has no effect because of another setting; see needs.
func (c *checker) checkNeeds(e entry) {
	for _, n := range needs {
		other, known := c.used[n.key]
		if !known || other == n.value || !slices.Contains(n.dependents, e.key) {
			continue
		}
		f := Finding{
			Consequence: Harmless,
			Problem:     fmt.Sprintf("this setting takes effect only if %s=%s", n.key, n.value),
			Effect:      fmt.Sprintf("the line changes nothing, because RocketMQ uses %s=%s", n.key, other),
			Advice:      "delete the line, or check " + n.key,
		}
		if n.key == dledger { // the author seems to expect replicas
			f.Consequence = Other
		}
		c.add(e, f)
		return
	}
}

// checkContinuation reports settings that are lost because the previous line ends with a
// backslash. RocketMQ reads such a setting as a continuation of the value of entry e.
func (c *checker) checkContinuation(e entry) {
	_, offset := cutLine(c.data, e.start)
	for number := e.line + 1; offset < e.end; number++ {
		var line string
		line, offset = cutLine(c.data, offset)
		key, value, _ := strings.Cut(line, "=")
		key = strings.TrimSpace(key)
		if _, ok := c.used[key]; ok {
			c.add(entry{key: key, line: number}, Finding{
				Consequence: c.consequence(key, strings.TrimSpace(value)),
				Problem: fmt.Sprintf("line %d ends with a backslash, so RocketMQ reads this line as part of the previous setting's value",
					number-1),
				Effect: c.uses(key),
				Advice: fmt.Sprintf("remove the backslash at the end of line %d", number-1),
			})
		}
	}
}
