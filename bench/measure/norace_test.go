//go:build !race

package measure

// raceDetector reports whether the tests were built with the race detector.
const raceDetector = false
