package blockcache

import (
	"reflect"
	"testing"
)

func TestAnnouncement_NeedsNoScanByTheGarbageCollector(t *testing.T) {
	for field := range reflect.TypeFor[announcement]().Fields() {
		if !reflect.Zero(field.Type).CanInt() {
			t.Errorf("the field %s has the type %s, want an integer", field.Name, field.Type)
		}
	}
}
