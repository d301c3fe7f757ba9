//go:build !linux

package filestore

import "os"

func prepare(*os.File, int64) {}

func startWriteBack(*os.File, int64) {}

func syncData(file *os.File) error { return file.Sync() }
