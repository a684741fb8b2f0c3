// Launches a member as a program, in place of a server inside the test.

package integration

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"

	"go.etcd.io/etcd/client/pkg/v3/testutil"
	"go.etcd.io/etcd/server/v3/etcdserver"
)

// A program has those methods of EtcdServer that can be served from outside.
type program struct {
	// This is empty but for Cfg, so a test that calls another method fails with every program.
	*etcdserver.EtcdServer
	process *process
	proxy   *process // or nil

	controlAddress string // a client port without TLS, for the adapter's own requests
	metricsAddress string
	proxyAddress   string
	peerSocket     string // a file's name, in the form of an address

	id       atomic.Uint64
	paused   atomic.Bool
	cutPeers sync.Map
}

var (
	programsByPID sync.Map
	launches      atomic.Int32
)

// Fixed ports are free, because each test has its own network.
func newProgram(m *member) *program {
	number := launches.Add(1)
	p := &program{
		EtcdServer:     &etcdserver.EtcdServer{Cfg: m.ServerConfig},
		controlAddress: fmt.Sprint("127.0.0.1:", 10000+number),
		metricsAddress: fmt.Sprint("127.0.0.1:", 12000+number),
		peerSocket:     fmt.Sprint("127.0.0.1:", 14000+number),
		proxyAddress:   fmt.Sprint("127.0.0.1:", 16000+number),
	}
	if m.s != nil {
		p.id.Store(m.s.id.Load())
	}
	return p
}

func (m *member) Launch() (err error) {
	fmt.Println("launching a member program")
	p := newProgram(m)
	clientURLs := append(m.releaseClientSockets(), "http://"+p.controlAddress)
	if p.process, err = startProcess("etcd", m.flags(p, clientURLs)); err != nil {
		return err
	}
	programsByPID.Store(p.process.command.Process.Pid, p)
	m.s = p
	m.raftHandler = &testutil.PauseableHandler{}
	for _, listener := range m.PeerListeners {
		m.serve(listener, p.relayPeer)
	}
	if err = p.process.await(p.learnID); err != nil {
		return err
	}
	if m.isBehindProxy() {
		return m.launchProxy()
	}
	return nil
}

// releaseClientSockets closes the sockets that the program opens itself, and returns their URLs.
func (m *member) releaseClientSockets() []string {
	urls := m.ClientURLs.StringSlice()
	for _, listener := range m.ClientListeners {
		listener.Close()
	}
	if m.grpcListener == nil || m.isBehindProxy() {
		return urls
	}
	address := m.grpcListener.Addr().String()
	m.grpcListener.Close()
	// A killed program leaves its socket file.
	m.serverClosers = append(m.serverClosers, func() { os.Remove(address) })
	return append(urls, m.clientScheme()+"://"+address)
}

func (p *program) StopNotify() <-chan struct{} {
	return p.process.ended
}

func (p *program) HardStop() {
	if p.proxy != nil {
		p.proxy.kill()
	}
	p.process.kill()
}

func (p *program) Stop() {
	p.process.terminate()
}
