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

// escape is what steers a terminal.
var escape = regexp.MustCompile("\x1b\\[[0-9;?]*[A-Za-z]")

// terminal returns a terminal of 200 columns and the side on which a user sits.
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

// Goal: on a terminal there is a bar with the time that is left and a line of text, in colour
// unless NO_COLOR forbids it, and both fit into 80 columns.
func TestProgressOnATerminal(t *testing.T) {
	t.Setenv("TERM", "xterm")
	for _, noColor := range []string{"", "1"} {
		t.Setenv("NO_COLOR", noColor)
		program, user := terminal(t)
		p := newProgress(program, false, 100, time.Hour)
		p.began = p.began.Add(-time.Minute)
		p.note("warning: %s", "the disk is slow")
		p.at(50, "50 of 100: %s, block 3", strings.Repeat("name", 20))
		var seen []byte
		for !bytes.Contains(seen, []byte(", block 3")) || !bytes.Contains(seen, []byte("warning")) {
			b := make([]byte, 4096)
			n, err := user.Read(b)
			if err != nil {
				t.Fatal(err)
			}
			seen = append(seen, b[:n]...)
		}
		p.close()
		plain := escape.ReplaceAllString(string(seen), "")
		if !strings.Contains(plain, "50 %, 1m0s left") {
			t.Errorf("no time left in %q", plain)
		}
		for line := range strings.FieldsFuncSeq(plain, func(r rune) bool { return r == '\n' || r == '\r' }) {
			if utf8.RuneCountInString(line) > 80 {
				t.Errorf("more than 80 columns: %q", line)
			}
		}
		if coloured := bytes.Contains(seen, []byte("\x1b[33mwarning")) && bytes.Contains(seen, []byte("\x1b[32m")); coloured != (noColor == "") {
			t.Errorf("NO_COLOR=%s: colour is %v in %q", noColor, coloured, seen)
		}
	}
}
