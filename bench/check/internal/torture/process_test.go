package torture

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"testing"
)

func TestRunChild_ReportsTheViolationOfAChildThatIsSlowToStop(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	// The shell ignores SIGQUIT. After it is killed, cat keeps its output open until the test ends.
	const script = `trap '' QUIT; echo '{"kind": "violation", "text": "a message is lost"}'; cat <&3; exit`
	held, release, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer held.Close()
	defer release.Close()
	var found violations
	err = runChild(t.Context(), &found, &history{}, nil, func(ctx context.Context) *exec.Cmd {
		cmd := exec.CommandContext(ctx, "sh", "-c", script)
		cmd.ExtraFiles = []*os.File{held}
		return cmd
	})
	if err != nil || !slices.Equal(found, violations{"a message is lost"}) {
		t.Errorf("got the violations %q and the error %v; want only the child's violation", found, err)
	}
}
