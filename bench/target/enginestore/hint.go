package enginestore

import (
	"cmp"
	"strings"
)

// usersWords maps the words by which users know a technique to the setting that selects it. The keys
// are in the form that plainWord returns.
var usersWords = map[string]string{
	"mlock": "memoryLock=on", "mlockall": "memoryLock=on", "memlock": "memoryLock=on", "memorylock": "memoryLock=on",
	"warmup": "warmUp=on", "pretouch": "warmUp=on",
	"prefault": "populate=window", "prefaulting": "populate=window",
	"populate": "populate=window", "populatewrite": "populate=window",

	"madvise": everyHint, "advise": everyHint, "advice": everyHint,
	"willneed": "advise=willneed", "sequential": "advise=sequential", "random": "advise=random",
	"hugepage": "advise=hugepage", "hugepages": "advise=hugepage", "thp": "advise=hugepage",

	"fallocate": "allocate=fallocate", "directio": "coldRead=direct", "odirect": "coldRead=direct",
}

const everyHint = "advise=willneed,sequential,random,hugepage"

// plainWord returns a word in lower case, without separators and without the prefix of a C constant.
// For example, MADV_POPULATE_WRITE becomes populatewrite.
func plainWord(word string) string {
	return strings.NewReplacer("madv_", "", "madv-", "", "map_", "", "-", "", "_", "").Replace(strings.ToLower(word))
}

// SettingHint returns the end of an error message about an unknown word, such as mlock or MADV_RANDOM.
// It gives the setting that the user probably means, or is "" if there is none. value is what the
// user assigned to the word, and may be empty.
func SettingHint(word, value string) string {
	setting, isTechnique := usersWords[plainWord(word)]
	if !isTechnique {
		for _, f := range settableFields {
			if plainWord(f.name) == plainWord(word) {
				return "; use --set " + f.name + "=" + cmp.Or(value, "VALUE")
			}
		}
		return ""
	}
	name, usualValue, _ := strings.Cut(setting, "=")
	if value != "" && (usualValue == "on" || setting == everyHint) { // the word stands for the option
		setting = name + "=" + plainWord(value)
	}
	return "; use --set " + setting + ", or compare mlock and the madvise hints with: loadgen study techniques"
}
