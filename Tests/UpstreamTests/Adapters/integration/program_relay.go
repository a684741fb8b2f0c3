// Passes connections from a socket of the test on to a program.

package integration

import (
	"io"
	"net"
)

// serve accepts connections until the member stops.
func (m *member) serve(listener net.Listener, handle func(net.Conn)) {
	m.serverClosers = append(m.serverClosers, func() { listener.Close() })
	go func() {
		for {
			connection, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer connection.Close()
				handle(connection)
			}()
		}
	}()
}

// relay copies in both directions until one side closes.
func relay(incoming net.Conn, network, address string) {
	outgoing, err := net.Dial(network, address)
	if err != nil {
		return
	}
	go func() {
		defer outgoing.Close()
		io.Copy(outgoing, incoming)
	}()
	io.Copy(incoming, outgoing)
}
