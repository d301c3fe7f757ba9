// This test is in a separate module so that the main module does not depend on Kubernetes.
package cluster

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"testing"

	batch "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
)

// Kubernetes must recognize every field of job.yaml, and the Job must have one pod per shard.
func TestJob_DecodesStrictly(t *testing.T) {
	text, err := os.ReadFile("job.yaml")
	if err != nil {
		t.Fatal(err)
	}
	scheme := runtime.NewScheme()
	if err := batch.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	decoder := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
	var job batch.Job
	if err := runtime.DecodeInto(decoder, text, &job); err != nil {
		t.Fatal(err)
	}
	if mode := *job.Spec.CompletionMode; mode != batch.IndexedCompletion {
		t.Errorf("completion mode is %s, want Indexed so that each pod knows its shard", mode)
	}
	shard := fmt.Sprintf("auto/%d", *job.Spec.Completions)
	if args := job.Spec.Template.Spec.Containers[0].Args; !slices.Contains(args, shard) {
		t.Errorf("arguments %q, want --shard %s", args, shard)
	}
	misspelled := bytes.Replace(text, []byte("mountPath"), []byte("mountpath"), 1)
	if err := runtime.DecodeInto(decoder, misspelled, new(batch.Job)); !runtime.IsStrictDecodingError(err) {
		t.Errorf("misspelled field: got error %v, want a strict decoding error", err)
	}
}
