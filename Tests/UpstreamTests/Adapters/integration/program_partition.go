// Cuts members off from each other. For that the test keeps their peer sockets, and relays the connections.

package integration

import (
	"net"
	"sync"
	"syscall"

	"go.etcd.io/etcd/client/pkg/v3/types"
)

type link struct {
	from, to *program
}

var linksByConnection sync.Map

func (l link) isCut() bool {
	_, isRefused := l.to.cutPeers.Load(l.from.ID())
	return isRefused || l.from.paused.Load() || l.to.paused.Load()
}

func (p *program) relayPeer(connection net.Conn) {
	l := link{from: p.caller(connection), to: p}
	linksByConnection.Store(connection, l)
	defer linksByConnection.Delete(connection)
	if !l.isCut() {
		relay(connection, "unix", p.peerSocket)
	}
}

// caller is the member that has opened a connection, or p if the test has.
func (p *program) caller(connection net.Conn) *program {
	pid := 0
	if socket, err := connection.(syscall.Conn).SyscallConn(); err == nil {
		socket.Control(func(descriptor uintptr) {
			if peer, err := syscall.GetsockoptUcred(int(descriptor), syscall.SOL_SOCKET, syscall.SO_PEERCRED); err == nil {
				pid = int(peer.Pid)
			}
		})
	}
	if other, isMember := programsByPID.Load(pid); isMember {
		return other.(*program)
	}
	return p
}

func closeCutLinks() {
	linksByConnection.Range(func(connection, l any) bool {
		if l.(link).isCut() {
			connection.(net.Conn).Close()
		}
		return true
	})
}

func (p *program) CutPeer(id types.ID) {
	p.cutPeers.Store(id, true)
	closeCutLinks()
}

func (p *program) MendPeer(id types.ID) {
	p.cutPeers.Delete(id)
}

func (p *program) PauseSending() {
	p.paused.Store(true)
	closeCutLinks()
}

func (p *program) ResumeSending() {
	p.paused.Store(false)
}
