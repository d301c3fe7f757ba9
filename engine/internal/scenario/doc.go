// Package scenario holds the tests of a whole store: crashes, corruption, shortages, retention,
// races, fuzzing, comparisons with a model, and directories that RocketMQ wrote. It has no other
// code.
//
// The tests import package engine with a dot, and use its public API where they can. The files
// harness*_test.go hold what they share. A store from openStore is audited when its test ends.
// Package testhook lets a test replace system calls, or run a background service step by step.
//
// The flag -short omits the slow tests, and -long runs the randomized ones at full length.
package scenario
