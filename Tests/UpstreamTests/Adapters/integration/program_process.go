// Starts and stops one of the programs under test.

package integration

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

type process struct {
	command *exec.Cmd
	ended   chan struct{}
}

func programPath(name string) string {
	return filepath.Join(os.Getenv("SUITE_PROGRAMS"), name)
}

func startProcess(name string, arguments []string) (*process, error) {
	command := exec.Command(programPath(name), arguments...)
	command.Env = []string{}
	command.Stderr = os.Stderr
	if err := command.Start(); err != nil {
		return nil, err
	}
	p := &process{command: command, ended: make(chan struct{})}
	go func() {
		command.Wait()
		close(p.ended)
	}()
	return p, nil
}

// await polls a condition for as long as the process runs.
func (p *process) await(condition func() bool) error {
	for !condition() {
		select {
		case <-p.ended:
			return fmt.Errorf("the program has ended: %v", p.command.ProcessState)
		case <-time.After(20 * time.Millisecond):
		}
	}
	return nil
}

func (p *process) kill() {
	p.command.Process.Kill()
	<-p.ended
}

func (p *process) terminate() {
	p.command.Process.Signal(syscall.SIGTERM)
	<-p.ended
}
