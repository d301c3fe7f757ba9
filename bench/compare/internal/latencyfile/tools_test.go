package latencyfile

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	k6Sample = `metric_name,timestamp,metric_value,error_code,expected_response,scenario,status
http_reqs,1700000000,1.000000,,true,buy,200
http_req_duration,1700000000,114.365000,,true,buy,200
http_req_waiting,1700000000,90.000000,,true,buy,200
http_req_duration,1700000001,20.000000,1404,true,browse,404
http_req_duration,1700000002,0.200000,1503,false,buy,503
http_req_waiting,1700000002,0.100000,1503,false,buy,503
iteration_duration,1700000002,900.000000,,,buy,
dropped_iterations,1700000002,3.000000,,,buy,
on_time,1700000002,1.000000,,,buy,
db_duration_seconds,1700000002,0.250000,,,buy,
`
	jmeterSample = `timeStamp,elapsed,label,responseCode,success,failureMessage,Latency
1700000000000,400,home,200,true,,20
1700000000010,350,cart,404,true,,21
1700000000020,1,home,200,false,"no title, no body",1
`
	vegetaSample = `1700000000000000000,200,1500000,0,2,,b2s=,,0,GET,http://localhost/,
1700000000100000000,0,200000,0,0,"Get ""/"": EOF",,,1,GET,http://localhost/,
1700000000200000000,302,2500000,0,2,,b2s=,,2,GET,http://localhost/,
1700000000300000000,200,9000000,0,0,unexpected EOF,,,3,GET,http://localhost/,
1700000000400000000,503,300000,0,0,503 Service Unavailable,,,4,GET,http://localhost/,
`
	ycsbSample = `[OVERALL], RunTime(ms), 3
READ latency raw data: op, timestamp(ms), latency(us)
READ,1700000000000,310
READ,1700000000001,290
[READ], Max, 310
READ-FAILED latency raw data: op, timestamp(ms), latency(us)
READ-FAILED,1700000000002,7
Intended-READ-FAILED,1700000000002,8
Intended-READ,1700000000001,9000
`
	wrkSample = "Thread Stats\nLatency Distribution (HdrHistogram - Recorded Latency)\n" + coarseTable + "-----\n" +
		"  10000 requests in 10.00s, 1MB read\n  Socket errors: connect 1, read 0, write 0, timeout 7\n" +
		"  Non-2xx or 3xx responses: 9000\nRequests/sec:   1000.00\n"
)

func TestRead_CountsFailuresAndLeavesThemOut(t *testing.T) {
	const k6Durations = "http_req_duration 2 114.365ms, "
	for _, c := range []struct {
		text, want string
		Work
		Options
	}{
		{k6Sample, k6Durations + "iteration_duration/buy 1 900ms", Work{2, 1, 0, 1}, Options{}},
		{k6Sample, k6Durations + "http_req_waiting 1 90ms, iteration_duration/buy 1 900ms", Work{2, 1, 0, 1}, Options{Tag: "http_req_waiting"}},
		{
			"metric_name,metric_value,status\ngrpc_req_duration,5,0\ngrpc_req_duration,1,14\nhttp_req_duration,1,0\n",
			"grpc_req_duration 1 5ms", Work{1, 2, 0, 0}, Options{},
		},
		{jmeterSample, "cart 1 350ms, home 1 400ms", Work{2, 1, 0, 53}, Options{}},
		{jmeterSample, "untagged 2 21ms", Work{2, 1, 0, 53}, Options{Column: "Latency", By: "none"}},
		{vegetaSample, "GET / 2 2.5ms", Work{2, 3, 0, 3}, Options{}},
		{"1.7E+18;200;1500000;0;2\n1.7E+18;0;9;0;0\n", "untagged 1 1.5ms", Work{1, 1, 0, 0}, Options{}},
		{ycsbSample, "Intended-READ 1 9ms, READ 2 310µs", Work{2, 1, 0, 1000}, Options{}},
		{"LATENCY(US),READ LATENCY RAW DATA: OP\n5,READ\n1,READ-FAILED\n", "READ 1 5µs", Work{1, 1, 0, 0}, Options{}},
		{"#[Logging for: READ]\n" + intervalLog(everySecond), "READ 5 1ms", Work{5, 0, 0, 1}, Options{}},
		{"#[Logging for: READ-NOT_FOUND]\n" + intervalLog(everySecond), "", Work{0, 5, 0, 0}, Options{}},
		{wrkSample, "untagged 10000 95ms", Work{1000, 9008, 0, 100}, Options{}},
		{
			`{"publishRate": [10, 30], "publishErrorRate": [0, 5], "aggregatedPublishLatencyQuantiles": {"100.0": 2},
			"aggregatedPublishDelayLatencyQuantiles": {"100.0": 4000000}}`,
			"publish 400 2ms, publish-delay 400 4s", Work{400, 50, 0, 20}, Options{},
		},
		{"ms,status\n5,200\n1,503\n,timeout\n7,OK\n", "untagged 2 7ms", Work{2, 2, 0, 0}, Options{}},
		{"ms,error\n5,\n1,connection reset\n7,null\n", "untagged 2 7ms", Work{2, 1, 0, 0}, Options{}},
		{"ms,Success\n5,TRUE\n1,FALSE\n7,1\n1,0\n", "untagged 2 7ms", Work{2, 2, 0, 0}, Options{}},
		{"ms,status_code,error\n5,200,\n1,0,refused\n", "untagged 1 5ms", Work{1, 1, 0, 0}, Options{}},
		{"ms,result_size,country_code\n5,500,NZ\n", "untagged 1 5ms", Work{1, 0, 0, 0}, Options{}},
	} {
		f := mustParse(t, c.text, c.Options)
		if f.Rate = float64(int(f.Rate + 0.5)); describe(f) != c.want || f.Work != c.Work || f.Gaps != nil {
			t.Errorf("%.60q: got %s with %+v, want %s with %+v", c.text, describe(f), f.Work, c.want, c.Work)
		}
	}
}

// describeKinds returns the served, failed and dropped requests of each tag.
func describeKinds(f *File) string {
	var parts []string
	for _, tag := range slices.Sorted(maps.Keys(f.Kinds)) {
		k := f.Kinds[tag]
		parts = append(parts, fmt.Sprintf("%s %d/%d/%d", tag, k.Served, k.Failed, k.Dropped))
	}
	return strings.Join(parts, ", ")
}

func TestRead_CountsEachKindOfRequest(t *testing.T) {
	const (
		k6   = "metric_name,metric_value,check,group,method,name,scenario,status\n"
		urls = k6 + "http_req_duration,5,,,GET,https://old.example/a,default,200\nhttp_req_duration,5,,,POST,https://old.example/a,default,500\n" +
			"http_req_duration,90,,::setup,GET,https://old.example/a,,200\niteration_duration,95,,::setup,,,,\n"
		read = "READ latency raw data: op, timestamp(ms), latency(us)\nREAD,1,5\n"
	)
	for _, c := range []struct {
		text, want string
		Options
	}{
		{urls, "GET /a 1/0/0, POST /a 0/1/0, setup/GET /a 1/0/0", Options{}},
		{urls, "http_req_duration 1/1/0, setup/http_req_duration 1/0/0", Options{Tag: "http_req_duration"}},
		{urls, "http_req_duration 1/1/0, setup/http_req_duration 1/0/0", Options{By: "none"}},
		{k6Sample, "http_req_duration 2/1/0, iteration_duration/buy 1/0/3", Options{}},
		{k6 + "checks,1,has id,,,,default,\nchecks,0,has id,,,,default,\n", "checks/has id 1/1/0", Options{}},
		{k6 + "errors,0,,,,,,\nerrors,3,,,,,,\nlogin_success,0,,,,,,\nerror_time,7,,,,,,\n", "errors 1/3/0, login_success 0/1/0", Options{}},
		{
			k6 + "ws_connecting,3,,,,ws://h/chat,,101.0\nws_connecting,1,,,,ws://h/chat,,\nws_connecting,1,,,,ws://h/chat,,200\nws_msgs_received,1,,,,,,101\n",
			"ws_connecting//chat 1/2/0, ws_msgs_received 1/0/0", Options{},
		},
		{jmeterSample, "cart 1/0/0, home 1/1/0", Options{}},
		{vegetaSample, "GET / 2/3/0", Options{}},
		{read + "READ-THROTTLED,1,5\nREAD-ERROR-ABORTED,1,5\nREAD-MODIFY-WRITE,1,9\nCLEANUP,2,900\n", "READ 1/2/0, READ-MODIFY-WRITE 1/0/0", Options{}},
		{read + "VERIFY,1,5\nVERIFY,1,5\n[VERIFY], Return=OK, 1\n[VERIFY], Return=ERROR, 1\n", "READ 1/0/0, VERIFY 1/1/0", Options{}},
		{"#[Logging for: READ-THROTTLED]\n" + intervalLog(everySecond), "READ 0/5/0", Options{}},
		{"op,ms,status\nget,1,ok\nput,1,timeout\n", "get 1/0/0, put 0/1/0", Options{}},
	} {
		if got := describeKinds(mustParse(t, c.text, c.Options)); got != c.want {
			t.Errorf("%q: got %s, want %s", c.text, got, c.want)
		}
	}
	if f := mustParse(t, read+"SEARCH,1,5\nSEARCH-PARTIAL,1,5\n", Options{}); len(f.Gaps) != 1 {
		t.Errorf("got the gaps %q, want one for the unknown status", f.Gaps)
	}
	for text, want := range map[string]string{
		vegetaSample + "```\n": "status code",
		read + read:            "line 3: a second run",
		"metric_name,metric_value,expected_response\nhttp_req_duration,1,maybe\n": "may or may not be a failure",
	} {
		if _, err := parse(text, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", text, err, want)
		}
	}
}

func TestMergeTags_GivesAllFilesTheSameFewTags(t *testing.T) {
	table := func(count int, name func(int) string) string {
		var text strings.Builder
		for i := range count {
			fmt.Fprintf(&text, "%s,7\n", name(i))
		}
		return text.String()
	}
	ids := func(from int) func(int) string {
		return func(i int) string { return fmt.Sprintf("/v2/user/%d?page=x%c", from+i, 'a'+i%26) }
	}
	words := func(i int) string {
		return "/user/" + strings.Map(func(r rune) rune { return r - '0' + 'a' }, fmt.Sprint(i))
	}
	home, sizes := strings.Repeat("/home,7\n", 9), "/size/1,7\n/size/1024,7\n"
	for _, c := range []struct{ a, b, want string }{
		{table(5000, ids(0)), table(3, ids(0)), "/v2/user/{id}?page={id} 5000/0/0"},
		{table(1, ids(0)), table(1, ids(1)), "/v2/user/{id}?page={id} 1/0/0"},
		{sizes, sizes, "/size/1 1/0/0, /size/1024 1/0/0"},
		{home + table(5000, words), home, "/home 9/0/0, other requests 5000/0/0"},
		{home, table(5000, words) + home, "other requests 9/0/0"}, // the second file had no room for it
	} {
		a, b := mustParse(t, "name,ms\n"+c.a, Options{}), mustParse(t, "name,ms\n"+c.b, Options{})
		if len(a.Kinds) > maxTagsPerFile+1 {
			t.Errorf("%.40q has %d tags", c.a, len(a.Kinds))
		}
		MergeTags([][]*File{{a}, {b}})
		if got := describeKinds(a); got != c.want || len(b.Kinds) > len(a.Kinds) {
			t.Errorf("%.40q: got %.200s and %.200s, want %s", c.a, got, describeKinds(b), c.want)
		}
		for tag, k := range a.Kinds {
			if n := summary(a, tag).Count; n != k.Served {
				t.Errorf("%s has %d latencies of %d requests", tag, n, k.Served)
			}
		}
	}
}

// k6 has whole seconds, and a run starts and ends anywhere within one.
func TestK6_RateDoesNotDependOnTheStartOfTheRun(t *testing.T) {
	for _, start := range []int{0, 50, 99} {
		text := "metric_name,timestamp,metric_value\n"
		for i := range 300 {
			text += fmt.Sprintf("http_req_duration,%d,1.5\n", 1_700_000_000+(start+i)/100)
		}
		if got := mustParse(t, text, Options{}).Rate; got != 100 {
			t.Errorf("starting at %d0 ms: got %v requests per second, want 100", start, got)
		}
	}
}

func TestTable_KeepsMetricsApartAndReadsOnlyTimes(t *testing.T) {
	for _, c := range []struct {
		text, want string
		Options
	}{
		{k6Sample, "http_req_duration/browse 1 20ms, http_req_duration/buy 1 114.365ms, iteration_duration/buy 1 900ms", Options{By: "scenario"}},
		{k6Sample, "db_duration_seconds 1 250ms, http_req_duration 2 114.365ms, iteration_duration/buy 1 900ms", Options{Tag: "db_duration_seconds"}},
		{"metric,host,ms\nconnect,a,1\ntotal time,a,9\n", "connect/a 1 1ms, total time/a 1 9ms", Options{By: "host"}},
	} {
		if got := describe(mustParse(t, c.text, c.Options)); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
	if _, err := parse(k6Sample, Options{Tag: "on_time"}); err == nil || !strings.Contains(err.Error(), "--unit") {
		t.Errorf("got %v for a metric that may be a rate", err)
	}
}

func TestFio_ReadsOnlySingleLatencies(t *testing.T) {
	const single = "1, 84211, 0, 4096, 0\n1, 79050, 1, 4096, 0\n2, 912004, 0, 4096, 0\n"
	for _, c := range []struct {
		name, text, want string
		Options
	}{
		{"a_clat.1.log", single, "read 2 912.004µs, write 1 79.05µs", Options{}},
		{"a_lat.log", "1700000000000, 5000, 2, 4096, 8192, 0x0000\n", "trim 1 5µs", Options{}},
		{"a_clat.1.log", single, "read 2 912.004ms, write 1 79.05ms", Options{Unit: time.Microsecond}},
		{"renamed.log", single, "read 2 912.004µs, write 1 79.05µs", Options{Unit: 1}},
		{"renamed.log", single, "give --unit if it has latencies", Options{}},
		{"a_bw.1.log", "500, 1785, 0, 0, 0\n", "has no latencies", Options{}},
		{"a_clat.1.log", "500, 90675978, 1, 0\n", "log_avg_msec", Options{}},
		{"a_clat.1.log", "10, 2295, 7589, 0, 0, 0\n", "log_avg_msec", Options{Column: "2"}},
		{"renamed.log", "10, 2295, 7589, 1, 0, 0\n", "log_avg_msec", Options{}},
	} {
		f, err := readFile(strings.NewReader(c.text), c.name, c.Options)
		if err == nil && describe(f) != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s with %q: got %+v, %v, want %s", c.name, c.text, f, err, c.want)
		}
	}
}

func TestRead_NamesTheExportToUse(t *testing.T) {
	for text, want := range map[string]string{
		"[OVERALL], RunTime(ms), 1042\n[READ], Operations, 483\n":                              "measurementtype=raw",
		`{"attack":"","seq":0,"code":200,"latency":1500,"bytes_out":0}`:                        "vegeta encode --to csv",
		"Requests      [total, rate, throughput]  50, 51.0, 50.9\n":                            "vegeta encode --to csv",
		"Value(ms)  Percentile  TotalCount  1/(1-Percentile)\n1.0  1.0  5  1.0\n":              "vegeta encode --to csv",
		`{"type":"Metric","data":{"name":"http_reqs"}}`:                                        "--out csv",
		"     http_req_duration..............: avg=1.2ms min=1ms\n":                            "--out csv",
		"{\n  \"fio version\" : \"fio-3.33\"\n}":                                               "--write_lat_log",
		"<?xml version=\"1.0\"?>\n<testResults version=\"1.2\">\n":                             "output_format=csv",
		"timeStamp,elapsed,responseCode,success,SampleCount\n1700000000000,900,200,true,100\n": "Statistical",
		"// Monday\n{\"aggregatedPublishLatencyQuantiles\": {\"100.0\": 1}}":                   "without comments",
		"# Monday\n{\n\"aggregatedPublishLatencyQuantiles\": {\"100.0\": 1}\n}\n":              "without comments",
	} {
		if _, err := parse(text, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", text, err, want)
		}
	}
}

func TestRead_FindsTheStepOfRoundedValues(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"ms\n1\n2\n":             ms,
		"ms\n10\n20\n":           ms,
		"ms\n1.0\n2.000\n":       ms,
		"ms\n1.5\n2\n":           ms / 10,
		"seconds\n0.001\n0.02\n": ms,
		"us\n1000\n2000\n":       ms,
		"us\n1000\n2500\n":       time.Microsecond,
		`{"aggregatedPublishLatencyQuantiles": {}, "aggregatedEndToEndLatencyQuantiles": {"40": 1, "100": 300.001}}`: ms,
		`{"aggregatedPublishLatencyQuantiles": {"40": 1.2, "100": 1.3}}`:                                             time.Microsecond,
	} {
		f := mustParse(t, text, Options{})
		if got := f.Resolution[Untagged].Coarser(f.Resolution["end-to-end"]).Coarser(f.Resolution["publish"]); got.SmallestNs != float64(want) {
			t.Errorf("%q: got %+v, want a step of %v", text, got, want)
		}
	}
}

func TestOpenMessaging_KeepsThePercentilesThatItPrints(t *testing.T) {
	const text = `{"aggregatedPublishLatency50pct": 2.0, "aggregatedPublishLatencyQuantiles": {"48.1": 1.0, "100.0": 2.0}}`
	if got := summary(mustParse(t, text, Options{}), "publish").P50.Round(ms / 10); got != 2*ms {
		t.Errorf("got a p50 of %v, want 2ms", got)
	}
}
