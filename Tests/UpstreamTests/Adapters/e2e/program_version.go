// Makes the tests expect the version that `etcd --version` prints, in place of that of their own sources.

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"

	"go.etcd.io/etcd/api/v3/version"
)

func init() {
	programs := os.Getenv("SUITE_PROGRAMS")
	onlyListsTests := programs == ""
	if onlyListsTests {
		return
	}
	output, err := exec.Command(filepath.Join(programs, "etcd"), "--version").Output()
	if err != nil {
		panic(err)
	}
	version.Version = string(regexp.MustCompile(`etcd Version: (\S+)`).FindSubmatch(output)[1])
}
