// Starts the server of Kubernetes' storage tests as a program, in place of one inside the test.

package testserver

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
)

// A program stands for embed.Etcd, its server and its cluster, as far as RunEtcd uses them.
type program struct {
	Server    *program
	command   *exec.Cmd
	clientURL string
}

func startProgram(config *embed.Config) (*program, error) {
	fmt.Println("launching a member program")
	clientURL := config.ListenClientUrls[0].String()
	peerURL := config.ListenPeerUrls[0].String()
	command := exec.Command(
		filepath.Join(os.Getenv("SUITE_PROGRAMS"), "etcd"),
		"--data-dir="+config.Dir,
		"--log-level=error",
		"--unsafe-no-fsync",
		"--heartbeat-interval=10",
		"--election-timeout=100",
		"--listen-client-urls="+clientURL,
		"--advertise-client-urls="+clientURL,
		"--listen-peer-urls="+peerURL,
		"--initial-advertise-peer-urls="+peerURL,
		"--initial-cluster=default="+peerURL,
		fmt.Sprint("--quota-backend-bytes=", config.QuotaBackendBytes),
		fmt.Sprint("--max-request-bytes=", config.MaxRequestBytes),
		fmt.Sprint("--experimental-watch-progress-notify-interval=", config.ExperimentalWatchProgressNotifyInterval),
	)
	command.Env = []string{}
	command.Stderr = os.Stderr
	p := &program{command: command, clientURL: clientURL}
	p.Server = p
	return p, command.Start()
}

// The caller bounds the wait.
func (p *program) ReadyNotify() <-chan struct{} {
	ready := make(chan struct{})
	go func() {
		for !p.isHealthy() {
			time.Sleep(20 * time.Millisecond)
		}
		close(ready)
	}()
	return ready
}

func (p *program) isHealthy() bool {
	response, err := http.Get(p.clientURL + "/health")
	if err != nil {
		return false
	}
	response.Body.Close()
	return response.StatusCode == http.StatusOK
}

func (p *program) Close() {
	p.command.Process.Kill()
	p.command.Wait()
}

func (p *program) Stop() {
	p.Close()
}

func (p *program) Err() <-chan error {
	none := make(chan error)
	close(none)
	return none
}

func (p *program) Cluster() *program {
	return p
}

func (p *program) ClientURLs() []string {
	return []string{p.clientURL}
}
