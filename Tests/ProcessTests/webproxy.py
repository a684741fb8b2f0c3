"""An HTTP proxy: it forwards requests for http, and opens tunnels for https."""

import base64
import socket
import threading


class WebProxy:
    def __init__(self, listener: socket.socket | None = None, connect=None, login: str = ""):
        """`connect` makes the connection to a `host:port`. `login` is the `user:password` that clients have to give."""
        self.listener = listener or socket.create_server(("127.0.0.1", 0))
        self.connect = connect or self._connect
        self.login = login
        self.address = "127.0.0.1:%d" % self.listener.getsockname()[1]
        self.requests: list[str] = []
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        while True:
            try:
                client = self.listener.accept()[0]
            except OSError:
                return
            threading.Thread(target=self._serve, args=(client,), daemon=True).start()

    def _serve(self, client: socket.socket) -> None:
        head = b""
        while b"\r\n\r\n" not in head:
            piece = client.recv(4096)
            if not piece:
                return
            head += piece
        line, rest = head.split(b"\r\n", 1)
        method, target, version = line.decode().split(" ")
        self.requests.append(f"{method} {target}")
        if self.login and b"Proxy-Authorization: Basic " + base64.b64encode(self.login.encode()) + b"\r\n" not in rest:
            client.sendall(b"HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n")
            return client.close()
        place, _, path = target.removeprefix("http://").partition("/")
        try:
            server = self.connect(place)
        except OSError:
            client.sendall(b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n")
            return client.close()
        if method == "CONNECT":
            client.sendall(b"HTTP/1.1 200 Connection established\r\n\r\n")
        else:
            server.sendall(f"{method} /{path} {version}\r\n".encode() + rest)
        threading.Thread(target=_pump, args=(client, server), daemon=True).start()
        _pump(server, client)

    @staticmethod
    def _connect(place: str) -> socket.socket:
        host, port = place.rsplit(":", 1)
        return socket.create_connection((host, int(port)))

    def close(self) -> None:
        self.listener.close()


def _pump(source: socket.socket, sink: socket.socket) -> None:
    try:
        while piece := source.recv(65536):
            sink.sendall(piece)
        sink.shutdown(socket.SHUT_WR)
    except OSError:
        pass
