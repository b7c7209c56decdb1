"""Puts a program that cannot choose its own address into another network, as a node sees it."""

import contextlib
import socket
import socketserver
import threading
from collections.abc import Iterator


def address_in(network: int) -> str:
    return f"127.0.{network}.1"


def pass_on(source: socket.socket, target: socket.socket) -> None:
    target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_WR)


class Gateway(socketserver.ThreadingTCPServer):
    daemon_threads, request_queue_size = True, 128


@contextlib.contextmanager
def gateway(port: int, network: int) -> Iterator[int]:
    """Yields a port on loopback, whose connections arrive at `port` from that network."""

    class Connection(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), source_address=(address_in(network), 0)) as node:
                threading.Thread(target=pass_on, args=(self.request, node), daemon=True).start()
                pass_on(node, self.request)

    with Gateway(("127.0.0.1", 0), Connection) as server:
        threading.Thread(target=server.serve_forever, args=(0.1,), daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()
