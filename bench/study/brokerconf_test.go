package study

import (
	"encoding/json"
	"maps"
	"strings"
	"testing"
)

// The plan holds all that a store is given, so a path that is missing from it is not used.
func TestConf_AppliesSettingsButNoPathsOrSecrets(t *testing.T) {
	const sentinel, port = "SENTINEL", "1091123"
	conf := "syncFlushTimeout=3456\nflushIntervalCommitLog=7\nbrokerRole=SYNC_MASTER\n" +
		"waitTimeMillsInSendQueue=512\nflushDiskType=SYNC_FLUSH\n" +
		"haListenPort=" + port + "\nlistenPort=" + port + "\n"
	const privateKeys = "storePathRootDir storePathCommitLog readOnlyCommitLogStorePaths storePathDLedgerCommitLog " +
		"storePathEpochFile storePathBrokerIdentity storePathConsumeQueue haMasterAddress dLegerPeers secretKey " +
		"deleteWhen messageDelayLevel namesrvAddr brokerName"
	for key := range strings.FieldsSeq(privateKeys) {
		conf += key + "=/" + sentinel + "\n"
	}
	p := planOf(t, writeFiles(t, map[string]string{
		"broker.conf": conf,
		"study.yaml":  "configs: [{name: real, conf: broker.conf, set: {flushIntervalCommitLog: 9}}]\nworkload: {size: 1KiB}",
	}), "ext4")

	want := map[string]string{
		"syncFlushTimeout":         "3456",
		"flushIntervalCommitLog":   "9",
		"waitTimeMillsInSendQueue": "512",
		"flushDiskType":            "SYNC_FLUSH",
	}
	if c := p.Configs[0]; c.Base != "broker" || !maps.Equal(c.Set, want) {
		t.Errorf("got %+v, want broker with %v", c, want)
	}
	for _, omitted := range []string{"brokerRole", "listenPort", "SYNC_FLUSH"} {
		if !strings.Contains(strings.Join(p.Notes, "\n"), omitted) {
			t.Errorf("the notes %q do not mention %s", p.Notes, omitted)
		}
	}
	text, err := json.Marshal(p)
	if err != nil || strings.Contains(string(text), sentinel) || strings.Contains(string(text), port) {
		t.Errorf("the plan has a path, a port or a secret of the file: %s (%v)", text, err)
	}
}

func TestPlan_WarnsOfThePoolOnlyIfItCanLoseMessages(t *testing.T) {
	for sync, wantNotes := range map[string]int{"false": 1, "true": 0} {
		p := planOf(t, writeFiles(t, map[string]string{
			"study.yaml": "configs: [{name: pool, base: rocketmq, set: {transientStorePoolEnable: true}}]\n" +
				"workload: {size: 1KiB, sync: " + sync + "}",
		}), "ext4")
		if len(p.Notes) != wantNotes {
			t.Errorf("with sync %s, got the notes %q", sync, p.Notes)
		}
	}
}
