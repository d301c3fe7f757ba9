package latencyfile

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"
)

var k6Export = export{"k6", "run k6 with --out csv=FILE",
	regexp.MustCompile(`"type": ?"(Metric|Point)"|"root_group"|"http_req_\w+": ?\{|http_req_duration\.\.\.`)}

// k6Times matches the built-in metrics that are times, all in milliseconds. The CSV does not have the
// type or the unit of a script's own metrics.
var k6Times = regexp.MustCompile(`^((iteration|group|http_req|grpc_req|ws_session)_duration|ws_(ping|connecting)|` +
	`http_req_(blocked|connecting|tls_handshaking|sending|waiting|receiving))$`)

// These match the names of a script's own metrics that count failures and successes.
var (
	k6Failures  = regexp.MustCompile(`(?i)err(or)?s?($|[^a-z])|error|fail|timeouts?$`)
	k6Successes = regexp.MustCompile(`(?i)success|succeeded|passed|(^|_)ok($|_)`)
)

// A k6Table reads k6's CSV, which has a row for each value of each metric.
type k6Table struct {
	*table
	// These are indexes of columns.
	metric, value, expected, status, errorCode, method, name, url, group, scenario, check int

	selected string // the metric that --tag asks for
	readers  map[string]k6Reader
}

// A k6Reader describes the rows of one metric.
type k6Reader func(metric string, cells []string) (request, error)

// asK6 sets the columns for k6's CSV.
func (t *table) asK6() bool {
	k := &k6Table{
		table: t, metric: t.index("metric name"), value: t.index("metric value"), readers: map[string]k6Reader{},
		expected: t.index("expected response"), status: t.index("status"), errorCode: t.index("error code"),
		method: t.index("method"), name: t.index("name"), url: t.index("url"),
		group: t.index("group"), scenario: t.index("scenario"), check: t.index("check"),
	}
	if k.metric < 0 || k.value < 0 {
		return false
	}
	t.latency, t.time = k.value, t.index("timestamp")
	k.selected, _, _ = strings.Cut(t.options.Tag, "/")
	t.describe = func(cells []string) (request, error) {
		metric := cellAt(cells, k.metric)
		read := k.readers[metric]
		if read == nil {
			read = k.readerOf(metric)
			if len(k.readers) < maxTagsPerFile {
				k.readers[metric] = read
			}
		}
		return read(metric, cells)
	}
	return true
}

func (k *k6Table) readerOf(metric string) k6Reader {
	isDuration := strings.HasSuffix(metric, "_duration") || metric == "ws_connecting"
	switch {
	case metric == k.selected && metric != "" && metric != "checks", isDuration && k6Times.MatchString(metric):
		return k.readTime
	case metric == "http_req_failed" && k.expected >= 0, namesLatency(metric) || hasWord(metric, " time "):
	case metric == "checks", metric == "dropped_iterations", strings.HasSuffix(metric, "_msgs_received"),
		k6Failures.MatchString(metric), k6Successes.MatchString(metric):
		return k.readCount
	}
	return func(string, []string) (request, error) { return request{ignored: true}, nil }
}

// readTime describes a row with a latency. Unless a flag says otherwise, each name of a request is a tag.
func (k *k6Table) readTime(metric string, cells []string) (r request, err error) {
	r = request{metric: metric, unit: time.Millisecond, role: Secondary}
	if metric == k.selected && !k6Times.MatchString(metric) {
		if r.unit = cmp.Or(unitOfName(metric), k.options.Unit); r.unit == 0 {
			return r, fmt.Errorf("k6 does not record whether %s is a time; if it is one, give --unit", metric)
		}
	}
	group := strings.TrimPrefix(cellAt(cells, k.group), "::")
	name := requestName(cellAt(cells, k.method), cmp.Or(cellAt(cells, k.name), cellAt(cells, k.url)))
	switch metric {
	case "http_req_duration", "grpc_req_duration":
		r.role = Request
		if name == "" {
			r.noun = "requests"
		}
	case "ws_connecting":
		r.role, r.noun = Request, strings.TrimSuffix("WebSocket connections to "+name, " to ")
	case "group_duration":
		name = group
	case "iteration_duration":
		name, r.noun = k.iterationsOf(cells)
	}
	switch {
	case k.options.By != "" || k.options.Tag == metric:
		r.noun = ""
	case name != "" && strings.HasSuffix(metric, "_req_duration") && metric != k.selected:
		r.metric, r.operation = "", name
	default:
		r.operation = name
	}
	// A group of the script can have the same name, but then the row also has a scenario.
	stage, _, _ := strings.Cut(group, "::")
	if (stage == "setup" || stage == "teardown") && cellAt(cells, k.scenario) == "" {
		r.metric, r.role = strings.TrimSuffix(stage+"/"+r.metric, "/"), Secondary
		r.ignored = metric == "iteration_duration"
	}
	r.failed, err = k.hasFailed(metric, cells)
	return r, err
}

// iterationsOf returns the operation and the noun for the iterations of a row's scenario.
func (k *k6Table) iterationsOf(cells []string) (operation, noun string) {
	if scenario := cellAt(cells, k.scenario); scenario != "" && scenario != "default" {
		return scenario, "iterations of " + scenario
	}
	return "", "iterations"
}

func (k *k6Table) hasFailed(metric string, cells []string) (bool, error) {
	status := strings.TrimSuffix(cellAt(cells, k.status), ".0") // as pandas saves a column with empty cells
	switch {
	case cellAt(cells, k.expected) != "": // a script may expect a status such as 404
		return k.outcomeIn(k.expected, true, false)(cells)
	case metric == "grpc_req_duration":
		return status != "0" && status != "", nil
	case metric == "ws_connecting" || metric == "ws_session_duration": // a refused connection has no status
		return k.status >= 0 && status != "101", nil
	default:
		return cellAt(cells, k.errorCode) != "" || status == "0" || status != "" && badStatus.MatchString(status), nil
	}
}

// readCount describes a row that counts what succeeded or failed.
func (k *k6Table) readCount(metric string, cells []string) (request, error) {
	n, err := parseNumber(cellAt(cells, k.value), cmp.Or(k.mark, '.'))
	if err != nil {
		return request{}, fmt.Errorf("got %.30q for %.30s, want a number", cellAt(cells, k.value), metric)
	}
	count := int64(min(max(n, 1), 1e12))
	r := request{metric: metric, role: Outcome, noun: "values of " + metric, work: &Work{Served: count}}
	if n == 0 {
		r.work = &Work{Failed: 1}
	}
	switch {
	case metric == "checks":
		r.operation = cellAt(cells, k.check)
		r.noun = strings.TrimSuffix(fmt.Sprintf("checks %q", r.operation), ` ""`)
	case metric == "dropped_iterations":
		r.metric, r.role, r.work = "iteration_duration", Secondary, &Work{Dropped: r.work.Served}
		r.noun = "iterations"
		if k.options.Tag != r.metric {
			r.operation, r.noun = k.iterationsOf(cells)
		}
	case strings.HasSuffix(metric, "_msgs_received"):
		r.noun, r.ignored = "received messages", n == 0
	case k6Failures.MatchString(metric):
		r.role, r.noun = Counter, "requests (by the metric "+metric+")"
		r.work = &Work{Served: r.work.Failed, Failed: r.work.Served}
	}
	return r, nil
}
