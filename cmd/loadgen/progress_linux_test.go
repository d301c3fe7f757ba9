package main

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"golang.org/x/sys/unix"
)

// escape matches a terminal escape sequence.
var escape = regexp.MustCompile("\x1b\\[[0-9;?]*[A-Za-z]")

// timeLeft matches the estimate of a progress bar that is half full.
var timeLeft = regexp.MustCompile(`50 %, (\w+) left`)

// terminal opens a pseudo-terminal of 200 columns and returns the program's side and the user's
// side.
func terminal(t *testing.T) (program, user *os.File) {
	t.Helper()
	user, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Skipf("no terminal: %v", err)
	}
	t.Cleanup(func() { user.Close() })
	fd := int(user.Fd())
	n, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)
	}
	if err == nil {
		err = unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 40, Col: 200})
	}
	if err == nil {
		program, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0)
	}
	if err != nil {
		t.Skipf("no terminal: %v", err)
	}
	t.Cleanup(func() { program.Close() })
	return program, user
}

// On a terminal, progress is a bar with the remaining time and a status line. Both fit in 80
// columns.
func TestProgress_DrawsABarOnATerminal(t *testing.T) {
	t.Setenv("TERM", "xterm")
	program, user := terminal(t)
	p := newProgress(program, false, 100, time.Hour)
	p.began = p.began.Add(-time.Minute)
	p.printNote("warning: %s", "the disk is slow")
	p.setWorkDone(50, "50 of 100: %s, block 3", strings.Repeat("name", 20))
	var seen []byte
	defer time.AfterFunc(time.Minute, func() { program.Close() }).Stop() // ends a hopeless read
	shows := func(text string) bool { return bytes.Contains(seen, []byte(text)) }
	for !shows(", block 3") || !shows("warning") || !timeLeft.Match(seen) {
		b := make([]byte, 4096)
		n, err := user.Read(b)
		if err != nil {
			t.Fatalf("%v after %q", err, seen)
		}
		seen = append(seen, b[:n]...)
	}
	p.close()
	plain := escape.ReplaceAllString(string(seen), "")
	// After half of the work, as much time is left as has passed.
	left, err := time.ParseDuration(string(timeLeft.FindSubmatch(seen)[1]))
	if passed := time.Since(p.began).Round(time.Second); err != nil || left < time.Minute || left > passed {
		t.Errorf("want 1m0s to %v left in %q", passed, plain)
	}
	for line := range strings.FieldsFuncSeq(plain, func(r rune) bool { return r == '\n' || r == '\r' }) {
		if utf8.RuneCountInString(line) > 80 {
			t.Errorf("more than 80 columns: %q", line)
		}
	}
}

// A status of several lines once scrolled the terminal with every frame.
func TestProgress_ErasesEveryLineOfAFrame(t *testing.T) {
	skipIfShort(t)
	t.Setenv("TERM", "xterm")
	program, user := terminal(t)
	p := newProgress(program, false, 100, time.Hour)
	defer p.close()
	details := func() []string { return []string{"append", "dispatch", "lookup"} }
	p.position.Store(&position{activity: "running", details: details})
	defer time.AfterFunc(time.Minute, func() { program.Close() }).Stop() // ends a hopeless read

	frameAndCursorUp := regexp.MustCompile(`([^\x1b]*running[^\x1b]*lookup[^\x1b]*)\x1b\[(\d+)A`)
	var seen []byte
	for !frameAndCursorUp.Match(seen) {
		b := make([]byte, 4096)
		n, err := user.Read(b)
		must(t, err)
		seen = append(seen, b[:n]...)
	}
	match := frameAndCursorUp.FindStringSubmatch(string(seen))
	if drawn := strings.Count(match[1], "\n"); fmt.Sprint(drawn) != match[2] {
		t.Errorf("drew %d lines, but erased %s", drawn, match[2])
	}
}
