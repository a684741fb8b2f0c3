// Puts a gRPC proxy between a member and all its gRPC clients. The proxy starts and stops with the member.

package integration

import (
	"fmt"
	"net"
	"os"
)

// A member with TLS gets no proxy: those tests are about its own handshake.
func (m *member) isBehindProxy() bool {
	isWanted := os.Getenv("SUITE_THROUGH_PROXY") != ""
	return isWanted && m.grpcListener != nil && m.ClientTLSInfo == nil
}

func (m *member) launchProxy() error {
	fmt.Println("launching a proxy program")
	address := m.s.proxyAddress
	flags := flagsOf(map[string]any{
		"endpoints":               m.s.controlAddress,
		"listen-addr":             address,
		"grpc-keepalive-min-time": m.pingIntervalMin,
		// The tests choose the member that a client uses, so the proxy must not find the others.
		"endpoints-auto-sync-interval": "0s",
		// The tests expect the member's own limit.
		"max-send-bytes": 1 << 30,
	})
	// Without an address of its own, a proxy passes on the member list in place of listing itself.
	flags = append(flags, "--advertise-client-url=")
	name, command := proxyCommand()
	proxy, err := startProcess(name, append(command, flags...))
	if err != nil {
		return err
	}
	m.s.proxy = proxy
	if err = proxy.await(func() bool { return isListening(address) }); err != nil {
		return err
	}
	// Proxies listen only on TCP, and the tests use Unix sockets.
	m.serve(m.grpcListener, func(connection net.Conn) { relay(connection, "tcp", address) })
	return nil
}

// Upstream's proxy is a command of etcd.
func proxyCommand() (name string, command []string) {
	if _, err := os.Stat(programPath("etcd-proxy")); err == nil {
		return "etcd-proxy", []string{"grpc"}
	}
	return "etcd", []string{"grpc-proxy", "start"}
}

func isListening(address string) bool {
	connection, err := net.Dial("tcp", address)
	if err != nil {
		return false
	}
	connection.Close()
	return true
}
