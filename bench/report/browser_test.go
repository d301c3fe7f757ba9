//go:build browser

package report

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

var screenshots = flag.String("screenshots", "", "directory in which to save screenshots")

// paperWidth is that of A4 between its margins, in pixels.
const paperWidth = 703

// On wide and narrow screens, in both themes and on paper, no text may overlap or be clipped, each
// chart must have a link that saves it, and the page may neither log an error nor request another
// resource. The test needs Chromium and -tags browser.
func TestHTML_RendersInBrowser(t *testing.T) {
	allocator, cancel := chromedp.NewExecAllocator(t.Context(), append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.NoSandbox, chromedp.DisableGPU,
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true))...)
	defer cancel()
	browser, cancel := chromedp.NewContext(allocator)
	defer cancel()
	must(t, chromedp.Do(browser))
	dir, _ := saveLongRun(t, 30*time.Minute, 17*time.Minute)
	long, err := result.Read(dir)
	must(t, err)
	production, err := result.Read(references + "production") // four configurations
	must(t, err)
	large, err := result.Read(references + "techniques-large")
	must(t, err)
	pages := map[string]string{}
	for name, r := range map[string]*result.Result{
		"quick": oneLoad(9, threeStores...), "study": synthetic(6, threeStores...), "troubled": troubled(),
		"disks": withDisk(synthetic(2, threeStores...)), "eight": oneLoad(6, eightStores()...), "long": long,
		"production": production, "large": large, "two": oneLoad(6, threeStores[:2]...),
		"sweep": overMemory("plain", "locked", "tuned", "file"),
	} {
		pages[name] = filepath.Join(t.TempDir(), PageFile)
		must(t, WriteHTML(pages[name], analyze(t, r)))
	}
	logs, err := compare.Compare(
		compare.Source{Path: "../../cmd/report/testdata/hlog/untagged.hlog", Unit: time.Nanosecond},
		compare.Source{Path: "../../cmd/report/testdata/hlog/tagged.hlog", Tag: "READ-st", Unit: time.Nanosecond})
	must(t, err)
	pages["logs"] = filepath.Join(t.TempDir(), PageFile)
	must(t, WriteSourcesHTML(pages["logs"], logs))
	for name, traced := range map[string][]Traced{"traced": tracedRuns(), "watched": {watchedBroker()}} {
		dir := t.TempDir()
		must(t, SaveStalls(dir, name, traced))
		pages[name] = filepath.Join(dir, PageFile)
	}
	lists := t.TempDir()
	for name, ms := range map[string]string{"zero": "0\n", "slow": "22000\n"} {
		must(t, os.WriteFile(filepath.Join(lists, name), []byte(strings.Repeat(ms, 5000)), 0o666))
	}
	logs, err = compare.Compare(compare.Source{Path: filepath.Join(lists, "zero"), Unit: time.Millisecond},
		compare.Source{Path: filepath.Join(lists, "slow"), Unit: time.Millisecond})
	must(t, err)
	pages["zero"] = filepath.Join(t.TempDir(), PageFile)
	must(t, WriteSourcesHTML(pages["zero"], logs))
	t.Run("flame graph", func(t *testing.T) { checkFlameGraph(t, browser) })
	for name, path := range pages {
		for width, scheme := range map[int64]string{1280: "light", 400: "dark", paperWidth: "print"} {
			t.Run(fmt.Sprintf("%s-%d-%s", name, width, scheme), func(t *testing.T) {
				tab, cancel := chromedp.NewContext(browser)
				defer cancel()
				must(t, chromedp.Listen(tab, func(event any) {
					switch e := event.(type) {
					case *runtime.EventExceptionThrown, *runtime.EventConsoleAPICalled, *log.EventEntryAdded:
						t.Errorf("the page caused a %T", e)
					case *network.EventRequestWillBeSent:
						if e.Request.URL != "file://"+path {
							t.Errorf("the page requested %s", e.Request.URL)
						}
					}
				}))
				media := "screen"
				if width == paperWidth {
					media = "print"
				}
				_, err := chromedp.Call(tab, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
					Media:    media,
					Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}},
				})
				must(t, err)
				must(t, chromedp.Do(tab, chromedp.EmulateViewport(width, 900), chromedp.Navigate("file://"+path)))
				found, err := chromedp.Run(tab, chromedp.Evaluate[[]string](readFile(t, "testdata/measure.js")))
				must(t, err)
				if len(found) != 1 || found[0] != "measured" {
					t.Errorf("the layout check returned %q", found)
				}
				if *screenshots != "" {
					image, err := chromedp.Run(tab, chromedp.FullScreenshot(100))
					must(t, err)
					must(t, os.WriteFile(filepath.Join(*screenshots, filepath.Base(t.Name())+".png"), image, 0o666))
				}
			})
		}
	}
}

// A flame graph must have its title and its boxes, but no link, since each would need pprof's server.
func checkFlameGraph(t *testing.T, browser context.Context) {
	p, err := readProfile("../../profiles/plain.cpu.pprof")
	must(t, err)
	path := filepath.Join(t.TempDir(), "graph.html")
	must(t, WriteFlameGraph(path, "a <title>", p))
	tab, cancel := chromedp.NewContext(browser)
	defer cancel()
	must(t, chromedp.Do(tab, chromedp.Navigate("file://"+path)))
	got, err := chromedp.Run(tab, chromedp.Evaluate[[]string](`[document.title, document.querySelector("h1").innerText,
		String(document.querySelectorAll(".boxbg").length > 10), ...[...document.links].map(link => link.href)]`))
	must(t, err)
	if want := []string{"a <title>", "a <title>", "true"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
